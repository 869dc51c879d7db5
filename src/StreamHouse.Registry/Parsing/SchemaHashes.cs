using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Parsing;

/// <summary>Computes the hashes that are stored with a schema. They must never change.</summary>
internal static class SchemaHashes
{
    /// <summary>Returns the hash that equal schemas share.</summary>
    public static Guid FingerprintOf(SchemaFormat format, string identity, IEnumerable<SchemaLink> references)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Add(hash, (int)format);
        AddWithLength(hash, identity);
        foreach (SchemaLink link in references.OrderBy(static link => link.Name, StringComparer.Ordinal))
        {
            AddWithLength(hash, link.Name);
            AddWithLength(hash, link.Subject);
            Add(hash, link.Version);
        }
        return Finish(hash);
    }

    /// <summary>Returns the identity of a schema that cannot be parsed: its text without the white space outside of strings.</summary>
    public static string IdentityOfText(SchemaSource source)
    {
        StringBuilder kept = new("unparsed ");
        bool isQuoted = false, isEscaped = false;
        foreach (char c in source.Text)
        {
            kept.Append(c, isQuoted || c is not (' ' or '\t' or '\r' or '\n') ? 1 : 0);
            (isQuoted, isEscaped) = (isQuoted != (c == '"' && !isEscaped), c == '\\' && !isEscaped);
        }
        return kept.ToString();
    }

    /// <summary>Returns the guid, by the protocol's rule. Nothing else relies on its MD5.</summary>
    public static Guid GuidOf(SchemaSource source)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        Add(hash, source.Text);
        foreach (SchemaLink link in source.References)
        {
            Add(hash, link.Name + link.Subject);
            Add(hash, link.Version);
        }
        Add(hash, string.Concat(source.Metadata is null ? [] : SchemaMetadata.TextsOf(source.Metadata)) + source.RuleSet);
        return Finish(hash);
    }

    private static void Add(IncrementalHash hash, string text) => hash.AppendData(Encoding.UTF8.GetBytes(text));

    private static void Add(IncrementalHash hash, int number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, number);
        hash.AppendData(bytes);
    }

    private static void AddWithLength(IncrementalHash hash, string text)
    {
        Add(hash, text.Length);
        Add(hash, text);
    }

    private static Guid Finish(IncrementalHash hash) => new(hash.GetHashAndReset().AsSpan(0, 16), bigEndian: true);
}
