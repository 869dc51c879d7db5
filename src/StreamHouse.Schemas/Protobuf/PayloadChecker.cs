using System.Buffers;
using System.Text.Unicode;
using StreamHouse.Schemas.Model;
using static Google.Protobuf.WireFormat;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Checks a payload in one pass. It allocates only for a fault, whose path grows while the calls return.</summary>
internal static class PayloadChecker
{
    private static readonly PayloadFault Cut = new("", "The value is cut off or malformed.");

    public static PayloadFault? Check(ProtoMessage message, ReadOnlySpan<byte> payload, bool allowsUnknown) =>
        CheckMessage(message, ref payload, 0, 1, allowsUnknown) is { } fault ? fault with { Field = "$" + fault.Field } : null;

    /// <param name="group">The number of the group that must end the message, or 0.</param>
    private static PayloadFault? CheckMessage(ProtoMessage message, ref ReadOnlySpan<byte> rest, int group, int depth, bool allowsUnknown)
    {
        if (depth > WireReader.DepthMax)
        {
            return new PayloadFault("", $"The payload has more than {WireReader.DepthMax} levels.");
        }
        ProtoField[] required = message.Required;
        if (required.Length == 0)
        {
            return CheckFields(message, ref rest, group, depth, allowsUnknown, default);
        }
        bool[]? rented = required.Length > 64 ? ArrayPool<bool>.Shared.Rent(required.Length) : null;
        Span<bool> seen = (rented ?? stackalloc bool[64])[..required.Length];
        seen.Clear();
        PayloadFault? fault = CheckFields(message, ref rest, group, depth, allowsUnknown, seen)
            ?? (seen.IndexOf(false) is >= 0 and var missing ? new PayloadFault("." + required[missing].Name, "The required field is missing.")
                : null);
        if (rented is not null)
        {
            ArrayPool<bool>.Shared.Return(rented);
        }
        return fault;
    }

    private static PayloadFault? CheckFields(
        ProtoMessage message, ref ReadOnlySpan<byte> rest, int group, int depth, bool allowsUnknown, scoped Span<bool> seen)
    {
        ReadOnlySpan<byte> all = rest;
        while (!rest.IsEmpty)
        {
            int left = rest.Length;
            if (!WireReader.TryTag(ref rest, out int number, out WireType wire))
            {
                return new PayloadFault("", "A tag is malformed.");
            }
            if (wire == WireType.EndGroup)
            {
                return number == group ? null : new PayloadFault("", "A group ends that has not begun.");
            }
            if (message.Find(number) is not { } field)
            {
                bool isAllowed = allowsUnknown || message.ExtensionRanges.Contains(number);
                if (!isAllowed || !WireReader.TryValue(ref rest, number, wire, depth, out _))
                {
                    return new PayloadFault($".#{number}", isAllowed ? Cut.Problem : $"The message '{message.FullName}' has no field {number}.");
                }
                continue;
            }
            if (CheckValue(field, wire, ref rest, depth, allowsUnknown) is { } fault)
            {
                string index = field.IsRepeated && !field.IsNumeric ? $"[{Count(all[..^left], number)}]" : "";
                return fault with { Field = $".{field.Name}{index}{fault.Field}" };
            }
            if (field.IsRequired)
            {
                seen[field.RequiredIndex] = true;
            }
        }
        return group == 0 ? null : Cut;
    }

    private static PayloadFault? CheckValue(ProtoField field, WireType wire, ref ReadOnlySpan<byte> rest, int depth, bool allowsUnknown)
    {
        if (wire != field.Wire && !(wire == WireType.LengthDelimited && field.IsRepeated && field.IsNumeric))
        {
            return new PayloadFault("", $"The wire type {(int)wire} does not fit the type {field.TypeName}.");
        }
        if (wire != WireType.LengthDelimited)
        {
            return wire == WireType.StartGroup ? CheckMessage(field.Message!, ref rest, field.Number, depth + 1, allowsUnknown)
                : WireReader.TryNumber(ref rest, wire, out _) ? null : Cut;
        }
        if (!WireReader.TryBytes(ref rest, out ReadOnlySpan<byte> content))
        {
            return Cut;
        }
        switch (field.Type)
        {
            case ProtoType.String:
                return Utf8.IsValid(content) ? null : new PayloadFault("", "The string is not UTF-8.");
            case ProtoType.Bytes:
                return null;
            case ProtoType.Message:
                return CheckMessage(field.Message!, ref content, 0, depth + 1, allowsUnknown);
            default:
                while (field.Wire == WireType.Varint && WireReader.TryVarint(ref content, out _))
                {
                }
                return (field.Wire == WireType.Varint ? content.Length : content.Length % (field.Wire == WireType.Fixed32 ? 4 : 8)) == 0 ? null : Cut;
        }
    }

    private static int Count(ReadOnlySpan<byte> fields, int number)
    {
        int count = 0;
        while (WireReader.TryTag(ref fields, out int found, out WireType wire) && WireReader.TryValue(ref fields, found, wire, 0, out _))
        {
            count += found == number ? 1 : 0;
        }
        return count;
    }
}
