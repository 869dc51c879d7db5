using System.Security.Cryptography;
using StreamHouse.PlainText;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Peers;

/// <summary>The secret of the servers. A cluster needs this file, because its metadata needs the secret first.</summary>
/// <param name="Current">The text of the file. Null while a fleet changes from the key in its metadata to its first file.</param>
/// <param name="Next">The text of the file that will replace it. Null if there is none.</param>
internal sealed record SecretFile(string? Current, string? Next)
{
    /// <summary>Ends the name of the file with the next secret.</summary>
    public const string NextSuffix = ".next";

    private const int LengthMin = 16;
    private const int FileBytesMax = 64 << 10;

    /// <summary>Anybody can fetch a certificate, and try guesses against it. So each guess must be slow.</summary>
    private const int Iterations = 100_000;

    /// <summary>Reads the files. Their encoding and the white space around a secret do not count.</summary>
    /// <exception cref="StartupException">A file cannot be used.</exception>
    public static SecretFile Read(string path, bool isFleet = false)
    {
        // In this order, a rename in between cannot hide the next secret.
        string? next = File.Exists(path + NextSuffix) ? ReadText(path + NextSuffix) : null;
        return new(isFleet && next is not null && !File.Exists(path) ? null : ReadText(path), next);
    }

    /// <param name="stored">The key in a fleet's metadata.</param>
    public LinkKeys DeriveKeys(byte[]? stored = null)
    {
        byte[] current = Current is null ? stored! : Derive(Current);
        return Next is null ? new(current) : new(current, Derive(Next));
    }

    public override string ToString() => nameof(SecretFile);

    private static byte[] Derive(string secret) =>
        Rfc2898DeriveBytes.Pbkdf2(secret, "StreamHouse links"u8, Iterations, HashAlgorithmName.SHA256, LinkKeys.MarkBytes);

    private static string ReadText(string path)
    {
        const string Advice = "Make one with 'openssl rand -hex 32 > secret', and give every server a copy (Peers:SecretPath).";
        try
        {
            string text = TextInput.ReadFile(path, isLenient: true).Trim();
            if (text.ContainsAny('\uFFFD', '\0'))
            {
                // Decoding has replaced some bytes, so different files would give the same secret.
                throw new StartupException(ExitCode.InvalidConfiguration, $"The secret in '{path}' is not text. {Advice}");
            }
            return text.Length is >= LengthMin and <= FileBytesMax ? text : throw new StartupException(
                ExitCode.InvalidConfiguration, $"The secret in '{path}' must have {LengthMin} to {FileBytesMax} characters. {Advice}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new StartupException(ExitCode.InvalidConfiguration, $"The secret '{path}' cannot be read: {e.Message} {Advice}", e);
        }
    }
}
