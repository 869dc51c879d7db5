using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>A descriptor while it is built, with what only its text knows. The keys are the parts of the descriptor.</summary>
internal sealed class FileDraft(FileDescriptorProto proto)
{
    public FileDescriptorProto Proto => proto;

    public Dictionary<IMessage, int> Lines { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The options as written. The linker encodes them into the descriptor.</summary>
    public Dictionary<IMessage, List<(OptionNode Node, string Text)>> Options { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The options that no imported file defines, with the name of their owner. A descriptor has no place for them.</summary>
    public Dictionary<IMessage, (string Owner, List<string> Texts)> UnknownOptions { get; } = new(ReferenceEqualityComparer.Instance);

    public bool IsProto3 => proto.Syntax == "proto3";

    public bool IsEdition => proto.Syntax == "editions";

    public bool IsProto2 => !IsProto3 && !IsEdition;

    public InvalidDataException Error(IMessage part, string problem) => new(Lines.TryGetValue(part, out int line) ? $"Line {line}: {problem}" : problem);

    public void Require(bool condition, IMessage part, string kind, string name, string problem)
    {
        if (!condition)
        {
            throw Error(part, $"The {kind} '{ProtoNames.Show(name)}' {problem}.");
        }
    }
}
