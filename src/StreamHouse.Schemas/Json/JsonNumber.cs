using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>A decimal number of any size, exact to 36 digits. Its digits end in no zero, so equal numbers have equal fields.</summary>
internal readonly record struct JsonNumber(int Sign, UInt128 Digits, int DigitCount, long Exponent)
{
    private const int DigitsMax = 36;

    public static JsonNumber One => new(1, 1, 1, 0);

    public bool IsInteger => Exponent >= 0;

    public static JsonNumber Of(JsonElement number)
    {
        ReadOnlySpan<byte> text = JsonMarshal.GetRawUtf8Value(number);
        int e = text.IndexOfAny("eE"u8);
        ReadOnlySpan<byte> mantissa = e < 0 ? text : text[..e];
        int first = mantissa.IndexOfAnyInRange((byte)'1', (byte)'9');
        if (first < 0)
        {
            return default;
        }

        UInt128 digits = 0;
        int count = 0, last = mantissa.LastIndexOfAnyInRange((byte)'1', (byte)'9'), end = first;
        for (; end <= last && count < DigitsMax; end++)
        {
            if (mantissa[end] != '.')
            {
                digits = (digits * 10) + (uint)(mantissa[end] - '0');
                count++;
            }
        }

        int point = mantissa.Contains((byte)'.') ? mantissa.IndexOf((byte)'.') : mantissa.Length;
        long exponent = (end <= point ? point - end : point - end + 1) + (e < 0 ? 0 : ExponentOf(text[(e + 1)..]));

        JsonNumber exact = new(text[0] == '-' ? -1 : 1, digits, count, exponent);

        // A last 1 stands for the dropped digits, so that the number still lies between its neighbours.
        return end > last ? exact : exact with { Digits = (digits * 10) + 1, DigitCount = count + 1, Exponent = exponent - 1 };
    }

    public int CompareTo(JsonNumber other)
    {
        if (Sign != other.Sign)
        {
            return Sign.CompareTo(other.Sign);
        }

        int order = (DigitCount + Exponent).CompareTo(other.DigitCount + other.Exponent);
        return Sign * (order != 0 ? order : Padded(other.DigitCount).CompareTo(other.Padded(DigitCount)));
    }

    /// <summary>The divisor's digits hold under 128 twos and fives, so a higher power of ten changes nothing.</summary>
    public bool IsMultipleOf(JsonNumber divisor) => Sign == 0
        || (Exponent >= divisor.Exponent && (Digits * BigInteger.Pow(10, (int)Math.Min(Exponent - divisor.Exponent, 128)) % divisor.Digits).IsZero);

    /// <summary>Returns the next integer above or below this number, or null if that is too large to compute.</summary>
    public JsonNumber? NextInteger(int direction)
    {
        if (DigitCount > 18 || Math.Abs(Exponent) > 9)
        {
            return null;
        }

        decimal value = decimal.Parse(ToString(), NumberStyles.Float, CultureInfo.InvariantCulture);
        decimal next = direction > 0 ? Math.Floor(value) + 1 : Math.Ceiling(value) - 1;
        return Of(JsonElement.Parse(next.ToString(CultureInfo.InvariantCulture)));
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(Sign < 0 ? "-" : "")}{Digits}e{Exponent}");

    private static long ExponentOf(ReadOnlySpan<byte> text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int exponent) ? exponent : text[0] == '-' ? int.MinValue : int.MaxValue;

    private UInt128 Padded(int count)
    {
        UInt128 digits = Digits;
        for (int i = DigitCount; i < count; i++)
        {
            digits *= 10;
        }

        return digits;
    }
}
