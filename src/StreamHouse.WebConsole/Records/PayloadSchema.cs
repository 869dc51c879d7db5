using System.Text;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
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

    /// <summary>What the last encoded text probably meant otherwise, or null.</summary>
    public string? Warning { get; set; }

    /// <summary>Returns JSON that shows the fields of the schema. Null if that fails, and <see cref="Problem"/> then has the reason.</summary>
    public Task<string?> MakeExampleAsync(SchemaAdmin schemas) => UseAsync(schemas, (id, message) => schemas.GetExampleAsync(id, message));

    /// <summary>Returns the bytes for a text. Null if that fails, and <see cref="Problem"/> then has the reason.</summary>
    public async Task<byte[]?> EncodeAsync(SchemaAdmin schemas, string text)
    {
        byte[] typed = Encoding.UTF8.GetBytes(text);
        return Subject is null ? typed : await UseAsync(schemas, async (id, message) =>
        {
            PayloadEncoding encoded = (await schemas.EncodeAsync(id, [typed], message))[0];
            Warning = encoded.Warning;
            return encoded.Problem is null ? encoded.Bytes.ToArray() : throw new ArgumentException(encoded.Problem);
        });
    }

    /// <summary>Returns the chosen schema, or null if none is chosen.</summary>
    /// <param name="part">"key" or "value".</param>
    /// <exception cref="FormatException">There is no such schema.</exception>
    internal async Task<ChosenSchema?> ChooseAsync(SchemaAdmin schemas, string part) => Subject is null ? null
        : await UseAsync(schemas, (id, message) => Task.FromResult(new ChosenSchema(part, id, message))) ?? throw new FormatException(Problem);

    // The work gets the schema's id and the name of the message.
    private async Task<T?> UseAsync<T>(SchemaAdmin schemas, Func<int, string?, Task<T>> work)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(schemas);
        Problem = null;
        try
        {
            SchemaVersionInfo version = string.IsNullOrEmpty(Subject)
                ? throw new ArgumentException("Name the subject.") : await schemas.GetVersionAsync(Subject, Subjects.ParseVersion(Version));
            return await work(version.Id, version.Definition.Type == SchemaType.Protobuf ? Message?.Trim() : null);
        }
        catch (Exception e) when (e is StreamHouseException or ArgumentException)
        {
            Problem = ForeignText.Printable(e.Message);
            return null;
        }
    }
}
