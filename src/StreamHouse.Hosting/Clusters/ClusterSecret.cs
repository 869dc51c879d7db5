using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.PlainText;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Proves at the peer port that a process belongs to the cluster. It comes from a file, because the metadata needs it first.</summary>
internal sealed class ClusterSecret
{
    public const string Header = "streamhouse-cluster-secret";

    private const int LengthMin = 16;
    private const int FileBytesMax = 64 << 10;

    private ClusterSecret(string text) => Value = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(text), "cluster"u8));

    /// <summary>The value of the header. It does not reveal the file.</summary>
    public string Value { get; }

    /// <summary>Reads the file. Its encoding and the white space around the secret do not count.</summary>
    /// <exception cref="StartupException">The file cannot be used.</exception>
    public static ClusterSecret Read(string path)
    {
        const string Advice = "Make one with 'openssl rand -hex 32 > secret', and give every server a copy (Peers:SecretPath).";
        try
        {
            string text = TextInput.ReadFile(path, isLenient: true).Trim();
            if (text.Contains('\uFFFD', StringComparison.Ordinal))
            {
                // Decoding has replaced some bytes, so different files would give the same secret.
                throw new StartupException(ExitCode.InvalidConfiguration, $"The secret in '{path}' is not text. {Advice}");
            }
            return text.Length is >= LengthMin and <= FileBytesMax ? new(text) : throw new StartupException(
                ExitCode.InvalidConfiguration, $"The secret in '{path}' must have {LengthMin} to {FileBytesMax} characters. {Advice}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new StartupException(ExitCode.InvalidConfiguration, $"The secret '{path}' cannot be read: {e.Message} {Advice}", e);
        }
    }

    /// <summary>The secret of a fleet's holders. It is derived from the secret in the fleet's metadata.</summary>
    public static ClusterSecret OfFleet(string peerSecret) => new(peerSecret);

    public bool IsIn(HttpRequest request) => CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(request.Headers[Header].ToString().AsSpan()), MemoryMarshal.AsBytes(Value.AsSpan()));
}
