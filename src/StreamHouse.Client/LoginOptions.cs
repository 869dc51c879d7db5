using StreamHouse.PlainText;

namespace StreamHouse.Client;

/// <summary>
/// How a client logs in: with a user and a password, or with a token. Without either, it logs in with its TLS certificate, or not at all. It is not a
/// record, so it never prints its secrets.
/// </summary>
public sealed class LoginOptions
{
    /// <summary>The user's name.</summary>
    public string User { get; set; } = "";

    /// <summary>The user's password.</summary>
    public string Password { get; set; } = "";

    /// <summary>A file with the password. The client reads it again every few seconds.</summary>
    public string PasswordPath { get; set; } = "";

    /// <summary>A JSON Web Token.</summary>
    public string Token { get; set; } = "";

    /// <summary>A file with the token. The client reads it again every few seconds, so another program can renew it.</summary>
    public string TokenPath { get; set; } = "";

    /// <summary>
    /// Returns a valid token. The client calls it for each request and each stream, so it should keep its token until that expires.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    internal bool HasToken => Token.Length > 0 || TokenPath.Length > 0 || TokenProvider is not null;

    internal bool HasPassword => Password.Length > 0 || PasswordPath.Length > 0;

    internal bool IsEmpty => User.Length == 0 && !HasPassword && !HasToken;

    internal static string DescribeExposure(Uri server) =>
        $"The password or token would go to {server.Authority} in clear text. Use TLS, or accept that with AllowClearTextLogin "
        + "(in streamctl, --allow-clear-text-login).";

    internal LoginOptions Copy() => (LoginOptions)MemberwiseClone();

    internal void Validate()
    {
        bool[] secrets = [Password.Length > 0, PasswordPath.Length > 0, Token.Length > 0, TokenPath.Length > 0, TokenProvider is not null];
        string? problem = secrets.Count(isSet => isSet) > 1 ? "A login takes one password or one token, not several."
            : User.Length > 0 != HasPassword ? "A user needs a password, and a password needs a user. A token needs neither."
            : User.Contains(':', StringComparison.Ordinal) ? "A user whose name has a colon can log in only with a Kafka client."
            : PasswordPath + TokenPath is { Length: > 0 } path && ProblemOf(path) is { } unusable ? unusable
            : null;
        if (problem is not null)
        {
            throw new ArgumentException(problem);
        }
    }

    private static string? ProblemOf(string path)
    {
        try
        {
            // A pipe has no length, and can be read only once.
            FileInfo file = new(HomePath.Expand(path));
            if (file.Exists && (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Exists: true, Length: > 0 })
            {
                TextInput.ReadSecret(path);
            }
            return file.Exists ? null : $"The file '{path}' does not exist.";
        }
        catch (InvalidDataException e)
        {
            return $"The file '{path}' cannot be read: {e.Message}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file may be in the middle of a renewal. Each request reads it again.
            return null;
        }
    }
}
