using System.Text;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Records;

/// <summary>The registered schema by which a typed key or value is encoded.</summary>
public sealed class PayloadSchema
{
    /// <summary>The subject. Null sends the text as it is.</summary>
    public string? Subject { get; set; }

    /// <summary>The version as it is typed. Empty selects the latest.</summary>
    public string? Version { get; set; }

    /// <summary>The name of a Protobuf message. Empty selects the first.</summary>
    public string? Message { get; set; }

    /// <summary>Why the last text could not be encoded, or null.</summary>
    public string? Problem { get; set; }

    /// <summary>Returns the bytes for a text. Null if that fails, and <see cref="Problem"/> then has the reason.</summary>
    public async Task<byte[]?> EncodeAsync(SchemaAdmin schemas, string text)
    {
        ArgumentNullException.ThrowIfNull(schemas);
        byte[] typed = Encoding.UTF8.GetBytes(text);
        if (Subject is null)
        {
            return typed;
        }
        try
        {
            SchemaVersionInfo version = Subject.Length == 0
                ? throw new ArgumentException("Name the subject.") : await schemas.GetVersionAsync(Subject, Subjects.ParseVersion(Version));
            string? message = version.Definition.Type == SchemaType.Protobuf ? Message?.Trim() : null;
            PayloadEncoding encoded = (await schemas.EncodeAsync(version.Id, [typed], message))[0];
            return encoded.Problem is null ? encoded.Bytes.ToArray() : throw new ArgumentException(encoded.Problem);
        }
        catch (Exception e) when (e is StreamHouseException or ArgumentException)
        {
            Problem = ForeignText.Printable(e.Message);
            return null;
        }
    }
}
