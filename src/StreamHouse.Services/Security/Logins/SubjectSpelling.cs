using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace StreamHouse.Services.Security.Logins;

/// <summary>Writes the subject of a certificate as text, for example <c>CN=alice,O=Example</c>.</summary>
internal static partial class SubjectSpelling
{
    private static readonly Dictionary<string, string> Attributes = new()
    {
        ["2.5.4.3"] = "CN", ["2.5.4.6"] = "C", ["2.5.4.7"] = "L", ["2.5.4.8"] = "ST", ["2.5.4.9"] = "STREET", ["2.5.4.10"] = "O", ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID", ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    /// <summary>Spells a subject by RFC 2253, as Java's <c>X500Principal.getName</c> does. Kafka names its users this way.</summary>
    public static string AsJava(X500DistinguishedName subject) =>
        string.Join(',', subject.EnumerateRelativeDistinguishedNames().Select(part => string.Join('+', ReadAttributes(part.RawData))));

    /// <summary>Spells a subject with hex escapes, as in <c>O=Acme\2C Inc.</c>. Stored ACLs, quotas and settings may have such names.</summary>
    public static string WithHexEscapes(X500DistinguishedName subject) => string.Join(',', subject.EnumerateRelativeDistinguishedNames().Select(
        part => part.HasMultipleElements || part.GetSingleElementValue() is not { } value
            ? $"#{Convert.ToHexStringLower(part.RawData.Span)}"
            : $"{Attributes.GetValueOrDefault(part.GetSingleElementType().Value!) ?? part.GetSingleElementType().Value}="
                + HexEscaped().Replace(value, static c => $"\\{(int)c.Value[0]:X2}")));

    private static List<string> ReadAttributes(ReadOnlyMemory<byte> part)
    {
        List<string> attributes = [];
        for (AsnReader set = new AsnReader(part, AsnEncodingRules.BER).ReadSetOf(); set.HasData;)
        {
            AsnReader attribute = set.ReadSequence();
            string type = attribute.ReadObjectIdentifier();
            string? name = Attributes.GetValueOrDefault(type);
            attributes.Add(name is not null && EncodingOf(attribute.PeekTag()) is { } encoding
                ? $"{name}={JavaEscaped().Replace(encoding.GetString(attribute.PeekContentBytes().Span), Escape)}"
                : $"{name ?? type}=#{Convert.ToHexStringLower(attribute.PeekEncodedValue().Span)}");
        }
        return attributes;

        static string Escape(Match special) => special.Value == "\0" ? @"\00" : string.Concat(special.Value.Select(c => $"\\{c}"));
    }

    private static Encoding? EncodingOf(Asn1Tag tag) => (UniversalTagNumber)tag.TagValue switch
    {
        _ when tag.TagClass != TagClass.Universal || tag.IsConstructed => null,
        UniversalTagNumber.UTF8String => Encoding.UTF8,
        UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
        UniversalTagNumber.PrintableString or UniversalTagNumber.T61String or UniversalTagNumber.IA5String or UniversalTagNumber.GeneralString =>
            Encoding.Latin1,
        _ => null,
    };

    [GeneratedRegex("""[,=+<>#;"\\\x00]|\A[ \r]+|(?<![ \r])[ \r]+\z""")]
    private static partial Regex JavaEscaped();

    // A value that looks like Java's hex form is escaped too. Otherwise it could spell the name of another subject.
    [GeneratedRegex("""[,=+"\\<>;\x00-\x1F]|\A#(?=(?:[0-9a-f]{2}){3,}\z)""")]
    private static partial Regex HexEscaped();
}
