using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Avro, with Apache's library.</summary>
internal sealed class AvroFormat : PayloadFormat
{
    private readonly ConditionalWeakTable<Schema, OwnSchema> _schemas = [];

    public override SchemaType Type => SchemaType.Avro;

    public override void CheckReadable<T>() => _ = typeof(T) == typeof(GenericRecord) ? null : SchemaOf(typeof(T));

    public override (OwnSchema Schema, ReadOnlyMemory<byte> Payload) Write<T>(T value)
    {
        (Schema schema, DefaultWriter writer) = value switch
        {
            ISpecificRecord specific => (specific.Schema, (DefaultWriter)new SpecificDefaultWriter(specific.Schema)),
            GenericRecord generic => ((Schema)generic.Schema, new DefaultWriter(generic.Schema)),
            _ => throw new ArgumentException($"Avro writes an ISpecificRecord or a GenericRecord, not {value!.GetType().Name}.", nameof(value)),
        };
        return (_schemas.GetOrAdd(schema, static own => new(own.Fullname, new(SchemaType.Avro, own.ToString()))), Encode(writer, value));
    }

    public override async Task<WriterSchema> ParseAsync(SchemaDefinition schema, SchemaAdmin registry)
    {
        SchemaNames names = new();
        await ParseReferencesAsync(schema, registry, names, []);
        return new Registered(Schema.Parse(schema.Text, names));
    }

    // The registry limits the depth of references.
    private static async Task ParseReferencesAsync(SchemaDefinition schema, SchemaAdmin registry, SchemaNames names, HashSet<(string, int)> seen)
    {
        foreach (SchemaReferenceInfo reference in schema.References.Where(reference => seen.Add((reference.Subject, reference.Version))))
        {
            SchemaDefinition used = (await registry.GetVersionAsync(reference.Subject, reference.Version, includeDeleted: true)).Definition;
            await ParseReferencesAsync(used, registry, names, seen);
            Schema.Parse(used.Text, names);
        }
    }

    private static Schema SchemaOf(Type type) => type.IsAssignableTo(typeof(ISpecificRecord)) && type.GetConstructor([]) is { } constructor
        ? ((ISpecificRecord)constructor.Invoke(null)).Schema
        : throw new InvalidOperationException($"Avro reads a GenericRecord or a generated ISpecificRecord, not {type.Name}.");

    private static ReadOnlyMemory<byte> Encode(DefaultWriter writer, object value)
    {
        using MemoryStream output = new();
        writer.Write(value, new BinaryEncoder(output));
        return output.GetBuffer().AsMemory(0, (int)output.Length);
    }

    private sealed class Registered(Schema writer) : WriterSchema
    {
        private readonly ConcurrentDictionary<Type, DefaultReader> _readers = new();

        public override T Read<T>(ReadOnlyMemory<byte> payload) => (T)Decode(_readers.GetOrAdd(typeof(T), ReaderOf, writer), payload);

        public override PayloadConverter? ConverterFrom(OwnSchema own)
        {
            GenericAvroReader reader = new(Schema.Parse(own.Definition.Text), writer);
            return own.Definition.Text == writer.ToString() ? null : payload => Encode(new DefaultWriter(writer), Decode(reader, payload));
        }

        private static DefaultReader ReaderOf(Type type, Schema writer) =>
            type == typeof(GenericRecord) ? new GenericAvroReader(writer, writer) : new SpecificAvroReader(writer, SchemaOf(type));

        private static object Decode(DefaultReader reader, ReadOnlyMemory<byte> payload) =>
            reader.Read(null, reader.WriterSchema, reader.ReaderSchema, new BoundedAvroDecoder(payload));
    }
}
