using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Logins;

/// <summary>How a client has proved who it is.</summary>
internal enum LoginMethod
{
    None,
    Password,
    Token,
    Certificate,
}

/// <summary>A successful login.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Method">How the client has proved it.</param>
/// <param name="Expiry">When the token or the certificate expires.</param>
/// <param name="Credential">The credential that the password matched.</param>
internal sealed record Login(string User, LoginMethod Method, DateTimeOffset? Expiry = null, ScramCredential? Credential = null)
{
    /// <summary>The <see cref="Users.User.Id"/> of a login by password.</summary>
    public Guid? UserId { get; init; }

    /// <summary>
    /// The name that a certificate's subject gives with <see cref="SubjectSpelling.WithHexEscapes"/>, if that is another. ACLs, quotas and
    /// super users apply by both names.
    /// </summary>
    public string? Alias { get; init; }

    /// <summary>Whether the login comes from a read-only console. It may change nothing then, whatever the ACLs say.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>When a login at the console began. Null for other clients.</summary>
    public DateTimeOffset? Began { get; init; }

    /// <summary>The login of clients that have none.</summary>
    public static Login Anonymous { get; } = new(Users.User.Anonymous, LoginMethod.None);

    /// <summary>The server itself, while it applies the file of its start. No client can get this login.</summary>
    public static Login Server { get; } = new("", LoginMethod.None) { IsServer = true };

    /// <summary>Whether this is <see cref="Server"/>. Neither ACLs nor quotas bind it.</summary>
    public bool IsServer { get; private init; }

    public bool IsLoggedOut(AccessRules rules) => Began is { } began && rules.Logouts.GetValueOrDefault(User)?.Covers(began) == true;
}

/// <summary>The names of the SASL mechanisms.</summary>
internal static class SaslMechanisms
{
    public const string Plain = "PLAIN";
    public const string OAuthBearer = "OAUTHBEARER";

    public static IReadOnlyList<string> All { get; } = [Plain, ScramMechanism.Sha256.SaslName(), ScramMechanism.Sha512.SaslName(), OAuthBearer];
}
