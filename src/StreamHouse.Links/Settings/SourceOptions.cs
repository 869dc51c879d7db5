using System.ComponentModel.DataAnnotations;
using System.Text.RegularExpressions;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Links.Settings;

/// <summary>The settings of one link.</summary>
internal sealed record SourceOptions
{
    public const string Plain = "PLAIN", Scram256 = "SCRAM-SHA-256", Scram512 = "SCRAM-SHA-512";
    public const string OAuth = "OAUTHBEARER", Iam = "AWS_MSK_IAM";

    /// <summary>The source's brokers as <c>host:port</c>, separated by commas.</summary>
    public string Address { get; init; } = "";

    /// <summary>The SASL mechanism. Empty for SCRAM-SHA-256.</summary>
    public string Mechanism { get; init; } = "";

    /// <summary>Empty for no login.</summary>
    public string User { get; init; } = "";

    public string Password { get; init; } = "";

    /// <summary>File with the password. Each login reads it again.</summary>
    public string PasswordPath { get; init; } = "";

    /// <summary>Where OAuth exchanges the user and the password for a token. Empty if the password is the token.</summary>
    public string TokenUrl { get; init; } = "";

    /// <summary>The scopes to ask for, separated by spaces.</summary>
    public string TokenScope { get; init; } = "";

    /// <summary>The audience to ask for. Empty for none.</summary>
    public string TokenAudience { get; init; } = "";

    /// <summary>SASL extensions as <c>name=value</c>, separated by commas.</summary>
    public string TokenExtensions { get; init; } = "";

    /// <summary>The region of an MSK cluster. Empty for the one in its address.</summary>
    public string AwsRegion { get; init; } = "";

    /// <summary>Null uses TLS with IAM, or if one of its files is set.</summary>
    public bool? Tls { get; init; }

    /// <summary>Whether a password or a token may leave this machine without TLS.</summary>
    public bool AllowClearTextLogin { get; init; }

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

    /// <summary>The URL of the source's schema registry. Empty for a StreamHouse, and for a source without one.</summary>
    public string Registry { get; init; } = "";

    /// <summary>The user or API key at that registry. Empty for no login.</summary>
    public string RegistryUser { get; init; } = "";

    /// <summary>File with that user's password.</summary>
    public string RegistryPasswordPath { get; init; } = "";

    /// <summary>A regular expression for the subjects that follow. Empty for all.</summary>
    public string Subjects { get; init; } = "";

    internal TlsFiles TlsFiles => new(TlsCertificatePath, TlsKeyPath, TlsAuthorityPath);

    internal bool UsesTls => Tls ?? (!TlsFiles.IsEmpty || MechanismInForce == Iam);

    internal string MechanismInForce => Mechanism.Length > 0 ? Mechanism.ToUpperInvariant() : TokenUrl.Length > 0 ? OAuth : Scram256;

    /// <exception cref="InvalidDataException">The file cannot be used.</exception>
    public string ReadPassword() => PasswordPath.Length == 0 ? Password : ReadSecret(PasswordPath);

    /// <summary>Returns <c>user:password</c>, or null.</summary>
    /// <exception cref="InvalidDataException">The file cannot be used.</exception>
    public string? ReadRegistryLogin() => RegistryUser.Length == 0 ? null : $"{RegistryUser}:{ReadSecret(RegistryPasswordPath)}";

    /// <exception cref="InvalidDataException">The expression is invalid.</exception>
    public Regex? CompileSubjects()
    {
        try
        {
            return Subjects.Length == 0 ? null : new Regex($@"\A(?:{Subjects})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new InvalidDataException("it must be a regular expression without backreferences and lookarounds.", e);
        }
    }

    /// <summary>Each message begins with the name of a setting. None quotes a value that could be a misplaced password.</summary>
    public IEnumerable<string> FindProblems()
    {
        if (SourceAddress.ParseList(Address) is null)
        {
            yield return "Address: a link needs host:port, or several of them separated by commas.";
        }
        foreach (string problem in this.FindLoginProblems())
        {
            yield return problem;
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
        if (Registry.Length > 0 && !(Uri.TryCreate(Registry, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }))
        {
            yield return "Registry: it must be an address such as https://registry:8081, without a login.";
        }
        if (RegistryUser.Length == 0 != (RegistryPasswordPath.Length == 0))
        {
            yield return "RegistryUser: a login needs both RegistryUser and RegistryPasswordPath.";
        }
        else if (ProblemOf(ReadRegistryLogin) is { } login)
        {
            yield return $"RegistryPasswordPath: {login}";
        }
        if (ProblemOf(CompileSubjects) is { } subjects)
        {
            yield return $"Subjects: {subjects}";
        }
    }

    /// <summary>Leaves out the login.</summary>
    public override string ToString() => string.Join(',', SourceAddress.ParseList(Address) ?? []);

    private static string ReadSecret(string path)
    {
        try
        {
            return TextInput.ReadSecret(path) is { Length: > 0 } password ? password : throw new InvalidDataException();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException)
        {
            // The reason of a wrong encoding would quote a byte of the password.
            throw new InvalidDataException($"The file '{path}' is missing, unreadable, empty, or not text.");
        }
    }

    private static string? ProblemOf(Func<object?> read)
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
