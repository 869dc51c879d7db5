using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Protobuf, with Google's library. A schema is the descriptor of a file, in Base64.</summary>
internal sealed class ProtobufFormat : PayloadFormat
{
    // Every registry has these files, so they need no reference.
    private static readonly string[] BuiltIn = ["google/protobuf/", "google/type/", "confluent/meta.proto", "confluent/type/"];
    private static readonly ConditionalWeakTable<Type, MessageDescriptor> Descriptors = [];

    private readonly ConcurrentDictionary<MessageDescriptor, (OwnSchema Schema, byte[] Indexes)> _messages = new();
    private readonly ConcurrentDictionary<FileDescriptor, OwnSchema> _files = new();

    public override SchemaType Type => SchemaType.Protobuf;

    public override void CheckReadable<T>() => DescriptorOf(typeof(T));

    public override (OwnSchema Schema, ReadOnlyMemory<byte> Payload) Write<T>(T value)
    {
        IMessage message = value as IMessage
            ?? throw new ArgumentException($"Protobuf writes a generated message, not {value!.GetType().Name}.", nameof(value));
        (OwnSchema schema, byte[] indexes) = _messages.GetOrAdd(message.Descriptor, static (type, self) => self.Describe(type), this);
        byte[] payload = new byte[indexes.Length + message.CalculateSize()];
        indexes.CopyTo(payload, 0);
        message.WriteTo(payload.AsSpan(indexes.Length));
        return (schema, payload);
    }

    public override Task<WriterSchema> ParseAsync(SchemaDefinition schema, SchemaAdmin registry) =>
        Task.FromResult<WriterSchema>(new Registered(FileOf(schema)));

    private static bool IsBuiltIn(FileDescriptor file) => BuiltIn.Any(path => file.Name.StartsWith(path, StringComparison.Ordinal));

    private static FileDescriptorProto FileOf(SchemaDefinition schema) => FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(schema.Text));

    private static MessageDescriptor DescriptorOf(Type type) => Descriptors.GetOrAdd(type, static key =>
        key.IsAssignableTo(typeof(IMessage)) && key.GetConstructor([]) is { } constructor
            ? ((IMessage)constructor.Invoke(null)).Descriptor
            : throw new InvalidOperationException($"Protobuf reads a generated message, not {key.Name}."));

    private (OwnSchema, byte[]) Describe(MessageDescriptor message)
    {
        OwnSchema file = Describe(message.File);
        return (new OwnSchema(message.FullName, file.Definition) { Imports = file.Imports }, MessageIndexes.Write(MessageIndexes.Of(message)));
    }

    private OwnSchema Describe(FileDescriptor file) => _files.GetOrAdd(file, _ => new(file.Name, new(Type, file.SerializedData.ToBase64()))
    {
        Imports = [.. file.Dependencies.Where(import => !IsBuiltIn(import)).Select(Describe)],
    });

    private sealed class Registered(FileDescriptorProto file) : WriterSchema
    {
        public override T Read<T>(ReadOnlyMemory<byte> payload, Type? derived)
        {
            MessageDescriptor wanted = DescriptorOf(typeof(T));
            int[] indexes = MessageIndexes.Take(ref payload);
            if (IsMessage(wanted, indexes))
            {
                return (T)wanted.Parser.ParseFrom(payload.Span);
            }
            string? name = NameAt(indexes);
            throw new InvalidDataException(name is null ? "Its schema has no such message." : $"It is the message {name}, not {wanted.Name}.");
        }

        // The name of a nested message is not reliable: see IsMessage.
        public override string? NameOf(ReadOnlyMemory<byte> payload) => MessageIndexes.Take(ref payload) is [_] indexes ? NameAt(indexes) : null;

        public override bool IsOfType(Type type, ReadOnlyMemory<byte> payload) => IsMessage(DescriptorOf(type), MessageIndexes.Take(ref payload));

        public override PayloadConverter ConverterFrom(OwnSchema own)
        {
            string package = FileOf(own.Definition).Package;
            List<int> path = [];
            RepeatedField<DescriptorProto> messages = file.MessageType;
            foreach (string name in own.Name![package.Length..].Split('.', StringSplitOptions.RemoveEmptyEntries))
            {
                path.Add(messages.ToList().FindIndex(message => message.Name == name));
                messages = path[^1] >= 0 ? messages[path[^1]].NestedType
                    : throw new InvalidDataException($"The subject's latest version has no message {own.Name}.");
            }
            byte[] indexes = MessageIndexes.Write([.. path]);
            return payload =>
            {
                MessageIndexes.Take(ref payload);
                return (byte[])[.. indexes, .. payload.Span];
            };
        }

        // Almost any message parses as any other, so the name decides. A registry may print nested messages in another order than the writer's.
        private bool IsMessage(MessageDescriptor wanted, int[] indexes) =>
            NameAt(indexes) == wanted.Name || (indexes.Length > 1 && indexes.AsSpan().SequenceEqual(MessageIndexes.Of(wanted)));

        private string? NameAt(int[] indexes)
        {
            DescriptorProto? message = null;
            foreach (int index in indexes)
            {
                message = (message?.NestedType ?? file.MessageType).ElementAtOrDefault(index);
                if (message is null)
                {
                    return null;
                }
            }
            return message?.Name;
        }
    }
}
