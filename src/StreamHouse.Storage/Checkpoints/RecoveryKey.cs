using System.Security.Cryptography;
using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>Encrypts the users in checkpoints with AES-GCM. Otherwise a reader of the bucket can try guesses against the passwords' hashes.</summary>
public sealed class RecoveryKey
{
    private const int FileBytesMin = 32;
    private const int FileBytesMax = 4096;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly byte[] _key;

    private RecoveryKey(byte[] secret)
    {
        _key = HMACSHA256.HashData(secret, "streamhouse checkpoint users"u8);
        Id = Convert.ToHexStringLower(HMACSHA256.HashData(secret, "streamhouse checkpoint key id"u8), 0, 8);
    }

    /// <summary>Tells this key from others, and reveals nothing of it.</summary>
    public string Id { get; }

    /// <summary>Reads a key. Editors change line ends, spaces and encodings, so none of them counts in a file of text.</summary>
    /// <exception cref="FormatException">The file is too short or too long.</exception>
    public static RecoveryKey Read(string path)
    {
        using FileStream file = File.OpenRead(path);
        byte[] bytes = new byte[FileBytesMax + 1];
        bytes = bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
        using StreamReader reader = new(new MemoryStream(bytes));
        string text = string.Concat(reader.ReadToEnd().Where(c => !char.IsWhiteSpace(c) && c != 0));
        byte[] secret = Ascii.IsValid(text) ? Encoding.ASCII.GetBytes(text) : bytes;
        return secret.Length >= FileBytesMin && bytes.Length <= FileBytesMax ? new RecoveryKey(secret) : throw new FormatException(
            $"The key file '{ForeignText.Printable(path)}' needs {FileBytesMin} to {FileBytesMax} characters. Make one with 'openssl rand -hex 32'.");
    }

    internal byte[] Encrypt(ReadOnlySpan<byte> plain)
    {
        byte[] result = new byte[NonceBytes + TagBytes + plain.Length];
        RandomNumberGenerator.Fill(result.AsSpan(0, NonceBytes));
        using AesGcm cipher = new(_key, TagBytes);
        cipher.Encrypt(result.AsSpan(0, NonceBytes), plain, result.AsSpan(NonceBytes + TagBytes), result.AsSpan(NonceBytes, TagBytes));
        return result;
    }

    internal byte[] Decrypt(ReadOnlySpan<byte> encrypted)
    {
        ReadOnlySpan<byte> body = encrypted[(NonceBytes + TagBytes)..];
        byte[] plain = new byte[body.Length];
        using AesGcm cipher = new(_key, TagBytes);
        cipher.Decrypt(encrypted[..NonceBytes], body, encrypted.Slice(NonceBytes, TagBytes), plain);
        return plain;
    }
}
