using System.Runtime.CompilerServices;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;
using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Browsing.Showing;

/// <summary>The schema and the masks of a topic, ready for use.</summary>
/// <param name="Decoder">Decodes by the schema. Null if there is none.</param>
/// <param name="Format">The format that the decoder reads.</param>
/// <param name="Masks">The masks, or null.</param>
internal sealed record CompiledRules(IValueDecoder? Decoder, ShownFormat Format, Masks? Masks)
{
    private const int SchemaCharsMax = 128 * 1024;

    private static readonly CompiledRules None = new(null, ShownFormat.Unspecified, null);

    // An entry lives as long as its version of the rules.
    private static readonly ConditionalWeakTable<RecordRules, CompiledRules> Known = [];

    /// <exception cref="FormatException">The schema or a mask is invalid.</exception>
    public static CompiledRules Of(RecordRules? rules) => rules is null ? None : Known.GetValue(rules, static stored => new CompiledRules(
        stored.Schema is null ? null : Parse(stored.Schema), stored.Schema?.Type == "avro" ? ShownFormat.Avro : ShownFormat.Protobuf,
        stored.Masks is null ? null : new Masks(stored.Masks)));

    private static IValueDecoder Parse(StoredSchema schema)
    {
        try
        {
            return schema switch
            {
                { Text.Length: > SchemaCharsMax } => throw new InvalidDataException("It is larger than 128 KiB."),
                { Type: "avro", Message: "" } => AvroDecoder.Parse(TextInput.Clean(schema.Text)),
                { Type: "protobuf" } => ProtobufDecoder.Parse(TextInput.Clean(schema.Text), schema.Message),
                _ => throw new InvalidDataException("Its type must be avro or protobuf. Only protobuf takes the name of a message."),
            };
        }
        catch (InvalidDataException e)
        {
            throw new FormatException($"The schema is invalid. {e.Message}", e);
        }
    }
}
