using System.Globalization;
using System.Text.Json;

namespace StreamHouse.Schemas.Avro;

/// <summary>How JSON shows the values of a logical type.</summary>
internal enum AvroForm
{
    /// <summary>As the base type. This also holds for an invalid logical type, as the specification demands.</summary>
    Stored,
    Time,
    Uuid,
    Decimal,
}

/// <summary>A logical type. The precision and the scale are zero unless it is a decimal.</summary>
internal sealed record AvroLogicalType(string Name, AvroForm Form, int Precision = 0, int Scale = 0)
{
    /// <summary>A longer decimal is shown as bytes, because the time to find the digits grows faster than their number.</summary>
    public const int DecimalBytesMax = 64;

    public const int ScaleMax = 2 * DecimalBytesMax;
    public const int UuidBytes = 16;
    public const string DateFormat = "yyyy-MM-dd";

    /// <summary>The unit of a type whose form is <see cref="AvroForm.Time"/>.</summary>
    public long TicksPerUnit => Name switch
    {
        "date" => TimeSpan.TicksPerDay,
        "timestamp-millis" => TimeSpan.TicksPerMillisecond,
        _ => TimeSpan.TicksPerMicrosecond,
    };

    /// <summary>Returns the logical type that the members of a definition give to a type, or null.</summary>
    public static AvroLogicalType? Of(OrderedDictionary<string, JsonElement> members, AvroType stored) =>
        (members.TextOf("logicalType"), stored.Kind) switch
        {
            (null, _) => null,
            (("timestamp-millis" or "timestamp-micros") and var name, AvroKind.Long) => new(name, AvroForm.Time),
            ("date", AvroKind.Int) => new("date", AvroForm.Time),
            ("uuid", AvroKind.Fixed) when stored.Size == UuidBytes => new("uuid", AvroForm.Uuid),
            ("decimal", AvroKind.Bytes or AvroKind.Fixed) => DecimalOf(NumberOf(members, "precision"), NumberOf(members, "scale")),
            (var name, _) => new(name, AvroForm.Stored),
        };

    public override string ToString() => Precision == 0 ? AvroName.Quote(Name) : $"'{Name}' with precision {Precision} and scale {Scale}";

    private static AvroLogicalType DecimalOf(int precision, int scale) => precision > 0 && scale >= 0 && scale <= precision
        ? new("decimal", AvroForm.Decimal, precision, scale)
        : new("decimal", AvroForm.Stored);

    // Some generators put these numbers in quotes.
    private static int NumberOf(OrderedDictionary<string, JsonElement> members, string name) => !members.TryGetValue(name, out JsonElement value) ? 0
        : int.TryParse(value.ToString(), CultureInfo.InvariantCulture, out int number) ? number : -1;
}
