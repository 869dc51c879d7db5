using System.Collections.Concurrent;
using Avro;
using Newtonsoft.Json.Linq;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Works around two faults that Apache's library has when it resolves a writer's record to a reader's. Thread-safe.</summary>
internal sealed class AvroResolution
{
    private const int DefaultDepthMax = 100, DefaultValuesMax = 1 << 20;

    private readonly ConcurrentDictionary<(SchemaName Writer, SchemaName Reader), Avro.RecordSchema?> _renamed = new();

    /// <summary>Returns the writer's schema with the reader's names. Otherwise the library overwrites a renamed field with its default.</summary>
    /// <exception cref="InvalidDataException">A default that the reader needs has no end. The library would overflow the stack.</exception>
    public Avro.RecordSchema Prepare(Avro.RecordSchema writer, Schema reader) => reader is Avro.RecordSchema own && !ReferenceEquals(writer, own)
        ? _renamed.GetOrAdd((writer.SchemaName, own.SchemaName), static (_, both) => Resolve(both.writer, both.own), (writer, own)) ?? writer
        : writer;

    private static Avro.RecordSchema? Resolve(Avro.RecordSchema writer, Avro.RecordSchema reader)
    {
        List<Field> fields = writer.Fields.ConvertAll(field => new Field(field.Schema, NameOf(field), field.Pos));
        HashSet<string> written = [.. fields.Select(field => field.Name)];
        int valuesLeft = DefaultValuesMax;
        if (reader.Fields.Find(field => !written.Contains(field.Name) && !Ends(field.Schema, field.DefaultValue, 0)) is { } endless)
        {
            throw new InvalidDataException($"The default of the field {endless.Name} is nested too deeply, or is too large.");
        }
        return written.All(writer.Contains) ? null : Avro.RecordSchema.Create(writer.Name, fields, writer.Namespace);

        string NameOf(Field field) => reader.TryGetFieldAlias(field.Name, out Field own) && !writer.Contains(own.Name) ? own.Name : field.Name;

        // The default of a record takes the defaults of the fields that it leaves out.
        bool Ends(Schema schema, JToken? value, int depth) => depth < DefaultDepthMax && --valuesLeft > 0 && (schema, value) switch
        {
            (Avro.RecordSchema record, JObject given) => record.Fields.TrueForAll(f => Ends(f.Schema, given[f.Name] ?? f.DefaultValue, depth + 1)),
            (ArraySchema array, JArray items) => items.All(item => Ends(array.ItemSchema, item, depth + 1)),
            (MapSchema map, JObject entries) => entries.PropertyValues().All(entry => Ends(map.ValueSchema, entry, depth + 1)),
            (UnionSchema { Count: > 0 } union, _) => Ends(union[0], value, depth + 1),
            (LogicalSchema logical, _) => Ends(logical.BaseSchema, value, depth + 1),
            _ => true,
        };
    }
}
