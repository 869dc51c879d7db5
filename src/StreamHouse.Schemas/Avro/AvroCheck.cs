using System.Runtime.CompilerServices;
using System.Text.Unicode;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Checks that a payload is one whole value of a type. The broker runs it for each record, so a valid payload allocates nothing.</summary>
internal ref struct AvroCheck(ReadOnlySpan<byte> payload)
{
    /// <summary>The most records, arrays and maps inside each other.</summary>
    public const int DepthMax = 256;

    public static readonly string TooDeep = $"The value has more than {DepthMax} levels.";

    private const string Short = "The payload ends inside this value, or its length is invalid.";

    public AvroInput Input = new(payload);

    private AvroTrail _trail;

    // Nulls and empty records take no bytes, so a few bytes could otherwise demand any amount of work.
    private long _emptyValuesLeft = 1024 + (8L * payload.Length);

    public static PayloadFault? Run(AvroType type, ReadOnlySpan<byte> payload)
    {
        AvroCheck check = new(payload);
        bool isValid = check.Skip(type, 0) && (check.Input.Remaining == 0 || check._trail.Fail("Bytes follow the end of the value."));
        return isValid ? null : check._trail.ToFault();
    }

    /// <summary>Moves past a value. Returns false if it is invalid.</summary>
    public bool Skip(AvroType type, int depth)
    {
        if (type.Kind == AvroKind.Union)
        {
            if (!Input.TryReadIndex(type.Branches.Length, out int branch))
            {
                return _trail.Fail("The index of the union's branch is missing or out of range.");
            }
            type = type.Branches[branch];
        }
        switch (type.Kind)
        {
            case AvroKind.Null:
                return CountEmptyValue();
            case AvroKind.Boolean:
                return (Input.TryTake(1, out ReadOnlySpan<byte> flag) && flag[0] <= 1) || _trail.Fail("A boolean must be one byte of 0 or 1.");
            case AvroKind.Int:
                int start = Input.Position;
                return (Input.TryReadLong(out long number) && number == (int)number && Input.Position - start <= 5)
                    || _trail.Fail("The int is incomplete, or has more than 32 bits.");
            case AvroKind.Long:
                return Input.TryReadLong(out _) || _trail.Fail("The long is incomplete, or has more than 64 bits.");
            case AvroKind.Float:
                return Input.TryTake(sizeof(float), out _) || _trail.Fail(Short);
            case AvroKind.Double:
                return Input.TryTake(sizeof(double), out _) || _trail.Fail(Short);
            case AvroKind.Bytes:
                return Input.TryReadBytes(out _) || _trail.Fail(Short);
            case AvroKind.String:
                return SkipString();
            case AvroKind.Enum:
                return Input.TryReadIndex(type.Symbols.Length, out _) || _trail.Fail("The index of the enum's symbol is missing or out of range.");
            case AvroKind.Fixed:
                return type.Size == 0 ? CountEmptyValue() : Input.TryTake(type.Size, out _) || _trail.Fail(Short);
            default:
                return depth >= DepthMax ? _trail.Fail(TooDeep)
                    : type.Kind == AvroKind.Record ? SkipFields(type.Fields, depth + 1) : SkipBlocks(type, depth + 1);
        }
    }

    private bool SkipFields(AvroField[] fields, int depth)
    {
        int start = Input.Position;
        foreach (AvroField field in fields)
        {
            if (!Skip(field.Type, depth))
            {
                return _trail.InField(field.Name);
            }
        }
        return Input.Position > start || CountEmptyValue();
    }

    private bool SkipBlocks(AvroType type, int depth)
    {
        bool isMap = type.Kind == AvroKind.Map;
        long index = 0;
        while (Input.TryReadBlock(out long count, out long? size))
        {
            if (count == 0)
            {
                return true;
            }
            int start = Input.Position;
            for (; count > 0; count--, index++)
            {
                if ((isMap && !SkipString()) || !Skip(type.Items!, depth))
                {
                    return isMap ? _trail.InEntry() : _trail.InItem(index);
                }
            }
            if (size is { } claimed && claimed != Input.Position - start)
            {
                return _trail.Fail("A block of items has another size than it claims.");
            }
        }
        return _trail.Fail("The count of a block of items is missing or invalid.");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool SkipString() =>
        Input.TryReadBytes(out ReadOnlySpan<byte> text) ? Utf8.IsValid(text) || _trail.Fail("The string is not UTF-8.") : _trail.Fail(Short);

    private bool CountEmptyValue() => --_emptyValuesLeft >= 0 || _trail.Fail("The payload has too many values that take no bytes.");
}
