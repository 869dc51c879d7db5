using System.Text.Json.Nodes;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

[Full]
public sealed class ProtobufPropertyTests
{
    private static readonly string[] Types =
    [
        "int32", "int64", "uint32", "uint64", "bool", "E", "sint32", "sint64", "string", "bytes", "fixed32", "sfixed32", "fixed64", "sfixed64",
        "float", "double", "M0", "M1",
    ];

    private static readonly string[] Shapes = ["optional", "optional", "repeated", "packed", "required", "map", "a", "b", "absent"];

    private readonly Random _random = new(36);

    [Fact]
    public void Compatible_reader_reads_every_record_of_the_writer()
    {
        (int compatible, int provenRefusals) = (0, 0);
        for (int round = 0; round < 1000; round++)
        {
            Field[] written = [.. Enumerable.Range(0, 8).Select(i => Valid(new Field(i / 4, i % 4 + 1, Pick(Types), Pick(Shapes))))];
            Field[] read = [.. written];
            for (int changes = _random.Next(1, 3); changes > 0; changes--)
            {
                // The types of a family are neighbours.
                ref Field field = ref read[_random.Next(read.Length)];
                int near = Math.Clamp(Array.IndexOf(Types, field.Type) + _random.Next(-2, 3), 0, Types.Length - 1);
                field = Valid(_random.Next(2) == 0 ? field with { Type = Types[near] } : field with { Shape = Pick(Shapes) });
            }
            (ProtobufSchema writer, ProtobufSchema reader) = (Parse(TextOf(written)), Parse(TextOf(read)));
            (bool isCompatible, bool hasFailed) = (reader.FindFaults(writer).Count == 0, false);
            for (int i = 0; i < 6; i++)
            {
                PayloadType type = writer.Find($"M{i % 2}")!;
                byte[] payload = type.FromJson(Record(written, i % 2, 0).ToJsonString());
                type.Check(payload).ShouldBeNull();
                type.FromJson(type.ToJson(payload)).ShouldBe(payload);
                hasFailed |= type.CheckRead(payload, reader) is not null;
                if (isCompatible)
                {
                    hasFailed.ShouldBeFalse($"{writer.Text}\n{reader.Text}");

                    // Of two fields in one oneof, a real reader would lose one.
                    JsonObject seen = JsonNode.Parse(reader.Find(type.Name!)!.ToJson(payload))!.AsObject();
                    read.Where(f => f.Message == i % 2 && f.Shape is "a" or "b" && seen.ContainsKey($"f{f.Number}")).Select(f => f.Shape)
                        .ShouldBeUnique();
                }
            }
            compatible += isCompatible && writer.Identity != reader.Identity ? 1 : 0;
            provenRefusals += hasFailed ? 1 : 0;
        }
        compatible.ShouldBeGreaterThan(200);
        provenRefusals.ShouldBeGreaterThan(100);
    }

    // A required message could require itself.
    private static Field Valid(Field field) => field switch
    {
        { Shape: "required", Type: ['M', _] } => field with { Shape = "optional" },
        { Shape: "packed", Type: ['M', _] or "string" or "bytes" } => field with { Shape = "repeated" },
        _ => field,
    };

    private static string TextOf(Field[] fields) => "enum E { A = 0; B = 1; }" + string.Concat(fields.GroupBy(f => f.Message).Select(message =>
        $"message M{message.Key} {{ {string.Concat(message.GroupBy(f => f.Shape).Select(TextOf))} }}"));

    private static string TextOf(IGrouping<string, Field> fields)
    {
        string text = string.Concat(fields.Select(f => fields.Key switch
        {
            "absent" => "",
            "map" => $"map<int32, {f.Type}> f{f.Number} = {f.Number};",
            "packed" => $"repeated {f.Type} f{f.Number} = {f.Number} [packed = true];",
            _ => $"{(fields.Key is "a" or "b" ? "" : fields.Key)} {f.Type} f{f.Number} = {f.Number};",
        }));
        return fields.Key is "a" or "b" ? $"oneof {fields.Key} {{ {text} }}" : text;
    }

    private string Pick(string[] choices) => choices[_random.Next(choices.Length)];

    private JsonObject Record(Field[] fields, int message, int depth)
    {
        (JsonObject record, HashSet<string> oneofs) = ([], []);
        foreach (Field field in fields.Where(f => f.Message == message && f.Shape != "absent"))
        {
            if (field.Shape == "required" || (depth < 3 && _random.Next(3) > 0 && (field.Shape is not ("a" or "b") || oneofs.Add(field.Shape))))
            {
                record[$"f{field.Number}"] = field.Shape is "repeated" or "packed" ? new JsonArray(Value(field), Value(field))
                    : field.Shape == "map" ? new JsonObject { ["-3"] = Value(field) } : Value(field);
            }
        }
        return record;

        // The rules let bytes become a string, which holds only if they are text.
        JsonNode Value(Field field) => field.Type switch
        {
            ['M', var digit] => Record(fields, digit - '0', depth + 1),
            "string" or "bytes" => Pick(["", "YWJj", "w7w="]),
            "bool" => _random.Next(2) == 0,
            "E" => Pick(["A", "B"]),
            "float" or "double" => _random.NextDouble(),
            ['u' or 'f', ..] => _random.NextInt64(field.Type.EndsWith('2') ? uint.MaxValue : long.MaxValue),
            _ => field.Type.EndsWith('2') ? _random.Next(int.MinValue, int.MaxValue) : _random.NextInt64(long.MinValue, long.MaxValue),
        };
    }

    /// <param name="Shape">A label, a map, the name of a oneof, or none.</param>
    private sealed record Field(int Message, int Number, string Type, string Shape);
}
