using System.Text.Unicode;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Reads a valid payload as a consumer with another schema would. Only the branches, symbols and items that occur in it count.</summary>
internal ref struct AvroReadCheck(ReadOnlySpan<byte> payload)
{
    // For each field of the writer, the fields of the reader that take its value.
    private readonly Dictionary<(AvroType, AvroType), List<AvroField>?[]> _targets = [];
    private AvroCheck _check = new(payload);
    private AvroTrail _trail;
    private long _stepsLeft = 500_000 + (32L * payload.Length);

    public static PayloadFault? Run(AvroType reader, AvroType writer, ReadOnlySpan<byte> payload)
    {
        AvroReadCheck check = new(payload);
        return check.Read(reader, writer) ? null : check._trail.ToFault();
    }

    // The payload has passed AvroCheck, which bounds this recursion.
    private bool Read(AvroType reader, AvroType writer)
    {
        if (writer.Kind == AvroKind.Union)
        {
            _check.Input.TryReadIndex(writer.Branches.Length, out int branch);
            writer = writer.Branches[branch];
        }
        if (!Spend(1) || (reader.Kind == AvroKind.Union && !SelectBranch(ref reader, writer)))
        {
            return false;
        }
        if (!AvroResolution.Matches(reader, writer) || reader.Size != writer.Size)
        {
            return _trail.Fail($"The reader's type {reader} cannot read a value of the writer's type {writer}.");
        }
        switch (writer.Kind)
        {
            case AvroKind.Record:
                return ReadFields(reader, writer);
            case AvroKind.Array or AvroKind.Map:
                return ReadBlocks(reader, writer);
            case AvroKind.Enum:
                _check.Input.TryReadIndex(writer.Symbols.Length, out int symbol);
                return AvroResolution.ReadsSymbol(reader, writer.Symbols[symbol])
                    || _trail.Fail($"The reader's {reader} has no default, and lacks the symbol of this value.");
            case AvroKind.Bytes when reader.Kind == AvroKind.String:
                _check.Input.TryReadBytes(out ReadOnlySpan<byte> bytes);
                return (Utf8.IsValid(bytes) || _trail.Fail("The reader expects a string, but the bytes are not UTF-8.")) && Spend(bytes.Length / 64);
            default:
                return Skip(writer);
        }
    }

    private bool SelectBranch(ref AvroType reader, AvroType writer)
    {
        foreach (AvroType branch in reader.BranchIndex.CandidatesFor(writer))
        {
            _stepsLeft--;
            if (AvroResolution.Matches(branch, writer))
            {
                reader = branch;
                return true;
            }
        }
        return _trail.Fail($"No branch of the reader's union can read a value of the writer's type {writer}.");
    }

    private bool ReadFields(AvroType reader, AvroType writer)
    {
        if (!_targets.TryGetValue((reader, writer), out List<AvroField>?[]? targets))
        {
            _targets[(reader, writer)] = targets = new List<AvroField>?[writer.Fields.Length];
            if (!MatchFields(reader, writer, targets))
            {
                return false;
            }
        }
        for (int i = 0; i < targets.Length; i++)
        {
            int start = _check.Input.Position;
            if (targets[i] is not { } fields)
            {
                if (!Skip(writer.Fields[i].Type))
                {
                    return false;
                }
                continue;
            }
            foreach (AvroField field in fields)
            {
                _check.Input.Position = start;
                if (!Read(field.Type, writer.Fields[i].Type))
                {
                    return _trail.InField(field.Name);
                }
            }
        }
        return true;
    }

    private bool MatchFields(AvroType reader, AvroType writer, List<AvroField>?[] targets)
    {
        foreach (AvroField field in reader.Fields)
        {
            int source = AvroResolution.SourceOf(field, writer);
            string? problem = source switch
            {
                AvroResolution.SeveralFields => "The name and aliases of the reader's field match several fields of the writer.",
                AvroResolution.NoField when field.Default is null => "The reader's field has no default, and the payload lacks it.",
                AvroResolution.NoField when !AvroEncoder.HasValidDefault(field, ref _stepsLeft) =>
                    "The default of the reader's field does not fit its type, and the payload lacks the field.",
                _ => null,
            };
            if (!Spend(1 + field.Aliases.Length) || problem is not null)
            {
                return _stepsLeft >= 0 && (_trail.Fail(problem!) || _trail.InField(field.Name));
            }
            if (source >= 0)
            {
                (targets[source] ??= []).Add(field);
            }
        }
        return true;
    }

    private bool ReadBlocks(AvroType reader, AvroType writer)
    {
        bool isMap = writer.Kind == AvroKind.Map;
        long index = 0;
        while (_check.Input.TryReadBlock(out long count, out _) && count > 0)
        {
            for (; count > 0; count--, index++)
            {
                if ((isMap && !_check.Input.TryReadBytes(out _)) || !Read(reader.Items!, writer.Items!))
                {
                    return isMap ? _trail.InEntry() : _trail.InItem(index);
                }
            }
        }
        return true;
    }

    // Aliases can make many fields read one value. Then even a valid payload exhausts the limits.
    private bool Skip(AvroType writer)
    {
        int start = _check.Input.Position;
        return Spend(_check.Skip(writer, 0) ? 1 + _check.Input.Position - start : _stepsLeft + 1);
    }

    private bool Spend(long steps) => (_stepsLeft -= steps) >= 0 || _trail.Fail("The two schemas need too much work for this payload.");
}
