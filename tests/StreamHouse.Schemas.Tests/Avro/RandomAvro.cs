using Avro;
using Avro.Generic;
using Avro.IO;
using static StreamHouse.Schemas.Tests.Avro.AvroRig;

namespace StreamHouse.Schemas.Tests.Avro;

/// <summary>Makes random pairs of similar schemas. Apache's library writes random records for them.</summary>
internal sealed class RandomAvro(int seed)
{
    private static readonly string[] Primitives = ["'null'", "'boolean'", "'int'", "'long'", "'float'", "'double'", "'bytes'", "'string'"];

    private readonly Random _random = new(seed);
    private int _names;

    public (string Writer, string Reader) NextPair()
    {
        (string writer, string reader) = NextRecord(3);
        return (Quoted(writer), Quoted(reader));
    }

    public byte[] NextPayload(Schema schema)
    {
        using MemoryStream bytes = new();
        new GenericWriter<object?>(schema).Write(NextValue(schema), new BinaryEncoder(bytes));
        return bytes.ToArray();
    }

    private bool Rarely() => _random.Next(10) == 0;

    private (string Writer, string Reader) NextType(int depth)
    {
        (string writer, string reader) = NextBranch(depth);
        string extra = Primitives.Where(type => type != writer && type != reader).ElementAt(_random.Next(6));
        return _random.Next(12) switch
        {
            0 => (writer, $"[{extra},{reader}]"),
            1 when Rarely() => ($"[{writer},{extra}]", reader),
            2 or 3 => ($"[{extra},{writer}]", Rarely() ? $"[{reader}]" : $"[{reader},{extra}]"),
            _ => (writer, reader),
        };
    }

    private (string Writer, string Reader) NextBranch(int depth)
    {
        int kind = _random.Next(depth > 0 ? 14 : 10), name = _names++;
        switch (kind)
        {
            case < 8:
                return (Primitives[kind], Primitives[Rarely() ? _random.Next(8) : kind is >= 2 and <= 4 ? _random.Next(kind, 6) : kind]);
            case 8:
                string symbols = Rarely() ? "['B','A']" : Rarely() ? "['B','A'],'default':'A'" : "['D','C','B','A']";
                return ($"{{'type':'enum','name':'E{name}','symbols':['A','B','C']}}", $"{{'type':'enum','name':'E{name}','symbols':{symbols}}}");
            case 9:
                return ($"{{'type':'fixed','name':'F{name}','size':2}}", $"{{'type':'fixed','name':'F{name}','size':{(Rarely() ? 3 : 2)}}}");
            case 10 or 11:
                (string writer, string reader) = NextType(depth - 1);
                string head = kind == 10 ? "'type':'array','items'" : "'type':'map','values'";
                return ($"{{{head}:{writer}}}", $"{{{head}:{reader}}}");
            default:
                return NextRecord(depth - 1);
        }
    }

    private (string Writer, string Reader) NextRecord(int depth)
    {
        string name = $"R{_names++}";
        (string Writer, string Reader)[] types = [.. Enumerable.Range(0, _random.Next(1, 5)).Select(_ => NextType(depth))];
        List<string> fields = [.. types.Select((type, i) => Rarely()
            ? $"{{'name':'g{i}','aliases':['f{i}'],'type':{type.Reader}}}"
            : $"{{'name':'f{i}','type':{type.Reader}}}").Where(_ => !Rarely())];
        if (_random.Next(3) == 0)
        {
            fields.Add($"{{'name':'added','type':'int'{(Rarely() ? "" : ",'default':1")}}}");
        }
        string naming = Rarely() ? $"'name':'New{name}','aliases':['{name}']" : $"'name':'{name}'";
        return (RecordOf(name, types.Select(type => type.Writer)),
            $"{{'type':'record',{naming},'fields':[{string.Join(',', fields.OrderBy(_ => _random.Next()))}]}}");
    }

    private object? NextValue(Schema schema)
    {
        switch (schema)
        {
            case RecordSchema record:
                GenericRecord value = new(record);
                record.Fields.ForEach(field => value.Add(field.Name, NextValue(field.Schema)));
                return value;
            case UnionSchema union:
                return NextValue(union[_random.Next(union.Count)]);
            case ArraySchema array:
                return Enumerable.Range(0, _random.Next(3)).Select(_ => NextValue(array.ItemSchema)).ToArray();
            case MapSchema map:
                return Enumerable.Range(0, _random.Next(3)).ToDictionary(i => $"k{i}", _ => NextValue(map.ValueSchema));
            case EnumSchema symbols:
                return new GenericEnum(symbols, symbols[_random.Next(symbols.Count)]);
            case FixedSchema sized:
                return new GenericFixed(sized, _random.GetItems<byte>([0, 97, 255], sized.Size));
        }
        return schema.Tag switch
        {
            Schema.Type.Null => null,
            Schema.Type.Boolean => Rarely(),
            Schema.Type.Int => _random.Next(int.MinValue, int.MaxValue) >> _random.Next(32),
            Schema.Type.Long => _random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(64),
            Schema.Type.Float => _random.NextSingle(),
            Schema.Type.Double => _random.NextDouble(),
            Schema.Type.Bytes => _random.GetItems("ab\0"u8, _random.Next(5)),
            _ => _random.GetString("aü€\"", _random.Next(70)),
        };
    }
}
