using System.ComponentModel.DataAnnotations;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Links.Settings;

/// <summary>The settings of one link.</summary>
internal sealed record SourceOptions
{
    public const string Plain = "PLAIN", Scram256 = "SCRAM-SHA-256", Scram512 = "SCRAM-SHA-512";

    /// <summary>The source's brokers as <c>host:port</c>, separated by commas.</summary>
    public string Address { get; init; } = "";

    /// <summary>The SASL mechanism. Empty for SCRAM-SHA-256.</summary>
    public string Mechanism { get; init; } = "";

    /// <summary>Empty for no login.</summary>
    public string User { get; init; } = "";

    public string Password { get; init; } = "";

    /// <summary>File with the password. Each login reads it again.</summary>
    public string PasswordPath { get; init; } = "";

    /// <summary>Null uses TLS if one of its files is set.</summary>
    public bool? Tls { get; init; }

    /// <summary>PEM file with the authorities that issue the source's certificates. Empty for those of the system.</summary>
    public string TlsAuthorityPath { get; init; } = "";

    /// <summary>PEM file with the link's own certificate, followed by its chain.</summary>
    public string TlsCertificatePath { get; init; } = "";

    /// <summary>PEM file with that certificate's private key. Empty if the certificate's file contains it.</summary>
    public string TlsKeyPath { get; init; } = "";

    /// <summary>The longest wait for a connection, for a response, or for the next 256 KiB of a response.</summary>
    [Range(typeof(TimeSpan), "00:00:00.100", "00:10:00")]
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The most memory of all fetch responses that the link holds at once.</summary>
    [Range(typeof(long), "1048576", "68719476736")]
    public long FetchesBytesMax { get; init; } = 128L << 20;

    internal TlsFiles TlsFiles => new(TlsCertificatePath, TlsKeyPath, TlsAuthorityPath);

    internal bool UsesTls => Tls ?? !TlsFiles.IsEmpty;

    internal string MechanismInForce => Mechanism.Length == 0 ? Scram256 : Mechanism.ToUpperInvariant();

    /// <exception cref="InvalidDataException">The file cannot be used.</exception>
    public string ReadPassword()
    {
        try
        {
            return PasswordPath.Length == 0 ? Password
                : TextInput.ReadSecret(PasswordPath) is { Length: > 0 } password ? password : throw new InvalidDataException();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException)
        {
            // The reason of a wrong encoding would quote a byte of the password.
            throw new InvalidDataException($"The file '{PasswordPath}' is missing, unreadable, empty, or not text.");
        }
    }

    /// <summary>Each message begins with the name of a setting. None quotes a value that could be a misplaced password.</summary>
    public IEnumerable<string> FindProblems()
    {
        bool hasPassword = Password.Length > 0 || PasswordPath.Length > 0;
        if (SourceAddress.ParseList(Address) is null)
        {
            yield return "Address: a link needs host:port, or several of them separated by commas.";
        }
        if (MechanismInForce is not (Plain or Scram256 or Scram512))
        {
            yield return $"Mechanism: it must be {Plain}, {Scram256} or {Scram512}.";
        }
        if (User.Length == 0 ? hasPassword || Mechanism.Length > 0 : !hasPassword)
        {
            yield return User.Length == 0 ? "User: a login needs a user." : "Password: a login needs Password or PasswordPath.";
        }
        if (Password.Length > 0 && PasswordPath.Length > 0)
        {
            yield return "PasswordPath: set either it or Password.";
        }
        if (Tls == false && !TlsFiles.IsEmpty)
        {
            yield return "Tls: it is false, but a file for TLS is set.";
        }
        if (ProblemOf(ReadPassword) is { } password)
        {
            yield return $"PasswordPath: {password}";
        }
        if (ProblemOf(() => TlsFiles.Read()) is { } tls)
        {
            yield return $"Tls: {tls}";
        }
    }

    /// <summary>Leaves out the login.</summary>
    public override string ToString() => string.Join(',', SourceAddress.ParseList(Address) ?? []);

    private static string? ProblemOf(Func<object> read)
    {
        try
        {
            read();
            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }
}
