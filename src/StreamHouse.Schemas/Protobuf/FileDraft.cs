using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>A descriptor while it is built, with what only its text knows. The keys are the parts of the descriptor.</summary>
internal sealed class FileDraft(FileDescriptorProto proto)
{
    /// <summary>The most messages, fields and other parts of a file. Each takes far more memory than its text.</summary>
    public const int PartsMax = 60_000;

    public FileDescriptorProto Proto => proto;

    public Dictionary<IMessage, int> Lines { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The options as written. The linker encodes them into the descriptor.</summary>
    public Dictionary<IMessage, List<(OptionNode Node, string Text)>> Options { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The options that no imported file defines, with the name of their owner. A descriptor has no place for them.</summary>
    public Dictionary<IMessage, (string Owner, List<string> Texts)> UnknownOptions { get; } = new(ReferenceEqualityComparer.Instance);

    public bool IsProto3 => proto.Syntax == "proto3";

    public bool IsEdition => proto.Syntax == "editions";

    public bool IsProto2 => !IsProto3 && !IsEdition;

    /// <exception cref="InvalidProtocolBufferException">The bytes are not a descriptor.</exception>
    /// <exception cref="InvalidDataException">It has too many parts.</exception>
    public static FileDraft Read(byte[] descriptor)
    {
        int count = CountParts(WellKnownFiles.Descriptor.Symbols[nameof(FileDescriptorProto)].Message!, descriptor, 0);
        return count <= PartsMax ? new FileDraft(FileDescriptorProto.Parser.ParseFrom(descriptor)) : throw TooManyParts();
    }

    public static InvalidDataException TooManyParts() => new($"It is too large. A file may have {PartsMax} messages, fields and other parts.");

    public InvalidDataException Error(IMessage part, string problem) =>
        new(Lines.TryGetValue(part, out int line) ? $"Line {line}: {problem}" : problem);

    public void Require(bool condition, IMessage part, string kind, string name, string problem)
    {
        if (!condition)
        {
            throw Error(part, $"The {kind} '{ProtoNames.Show(name)}' {problem}.");
        }
    }

    // The count ends at malformed bytes, which the library then refuses.
    private static int CountParts(ProtoMessage type, ReadOnlySpan<byte> rest, int depth)
    {
        int count = 0;
        while (depth < WireReader.DepthMax && WireReader.TryTag(ref rest, out int number, out WireFormat.WireType wire)
            && WireReader.TryValue(ref rest, number, wire, 0, out ReadOnlySpan<byte> content))
        {
            if (type.Find(number) is { Message: { } inner } field && wire == field.Wire)
            {
                count += (field.IsRepeated ? 1 : 0) + CountParts(inner, content, depth + 1);
            }
        }
        return count;
    }
}
