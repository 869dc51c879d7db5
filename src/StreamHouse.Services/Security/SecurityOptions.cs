using System.ComponentModel.DataAnnotations;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security;

/// <summary>Who may connect, and how clients log in.</summary>
internal sealed record SecurityOptions : IValidatableObject
{
    /// <summary>
    /// Whether clients must log in, and ACLs apply. Null turns this on if the cluster has ever had logins, or if another setting of this section
    /// needs them.
    /// </summary>
    public bool? Logins { get; init; }

    /// <summary>Admits clients without a login. They may do everything if logins are off. Otherwise they are the user ANONYMOUS.</summary>
    public bool AllowAnonymous { get; init; }

    /// <summary>Creates the super user <c>admin</c> unless it exists, and prints its password.</summary>
    public bool CreateAdmin { get; init; }

    /// <summary>Like <see cref="CreateAdmin"/>, but also replaces the password of an existing <c>admin</c>.</summary>
    public bool ResetAdmin { get; init; }

    /// <summary>The password that a new <c>admin</c> gets. It implies <see cref="CreateAdmin"/>, unless <see cref="Logins"/> is false.</summary>
    public string AdminPassword { get; init; } = "";

    /// <summary>Users whom ACLs do not bind, separated by semicolons. <c>User:</c> before a name is optional.</summary>
    public string SuperUsers { get; init; } = "";

    /// <summary>The SASL mechanisms of the Kafka listeners, separated by commas. OAUTHBEARER also needs <see cref="TokenKeys"/>.</summary>
    public string Mechanisms { get; init; } = string.Join(',', SaslMechanisms.All);

    /// <summary>A Kafka connection is closed if its client takes longer than this for one step of its login.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:10:00")]
    public TimeSpan LoginTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Kafka clients must log in again after this time (KIP-368). Zero means only when their token expires.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "365.00:00:00")]
    public TimeSpan SessionLifetime { get; init; }

    /// <summary>The public keys that sign tokens: the address or the path of a JWKS document. If empty, the server accepts no tokens.</summary>
    public string TokenKeys { get; init; } = "";

    /// <summary>The issuer (<c>iss</c>) that tokens must have.</summary>
    public string TokenIssuer { get; init; } = "";

    /// <summary>The audience (<c>aud</c>) that tokens must have.</summary>
    public string TokenAudience { get; init; } = "";

    /// <summary>The claim that names the user.</summary>
    [Required]
    public string TokenUserClaim { get; init; } = "sub";

    /// <summary>Rules from the subject of a client's certificate to a user, in Kafka's form. If empty, certificates log nobody in.</summary>
    public string CertificateRules { get; init; } = "";

    /// <summary>Lets clients without a certificate connect to a listener that has an authority. They must log in in another way.</summary>
    public bool CertificatesOptional { get; init; }

    internal bool CreatesAdmin => CreateAdmin || (AdminPassword.Length > 0 && Logins != false);

    /// <summary>Whether a setting only makes sense with logins.</summary>
    internal bool NeedsLogins =>
        CreatesAdmin || ResetAdmin || CertificatesOptional || TokenKeys.Length > 0 || CertificateRules.Length > 0 || SuperUsers.Length > 0;

    internal string[] MechanismNames => Mechanisms.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Leaves out the settings, because one is a password.</summary>
    public override string ToString() => nameof(SecurityOptions);

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (AdminPassword.Length > 0 && User.FindProblemOfPassword(AdminPassword) is { } weak)
        {
            yield return new(weak, [nameof(AdminPassword)]);
        }
        if (Logins == false && NeedsLogins)
        {
            yield return new(
                "Logins are off. Turn them on, or remove the settings for admin, super users, tokens and certificates.", [nameof(Logins)]);
        }
        foreach (string unknown in MechanismNames.Except(SaslMechanisms.All))
        {
            yield return new($"There is no mechanism '{unknown}'. Use {string.Join(", ", SaslMechanisms.All)}.", [nameof(Mechanisms)]);
        }
        if ((TokenKeys + TokenIssuer + TokenAudience).Length > 0 && (TokenKeys.Length == 0 || TokenIssuer.Length == 0 || TokenAudience.Length == 0))
        {
            yield return new("Tokens need all three settings.", [nameof(TokenKeys), nameof(TokenIssuer), nameof(TokenAudience)]);
        }
        if (SigningKeys.AddressOf(TokenKeys) is { Scheme: "http", IsLoopback: false })
        {
            yield return new("Anyone on the network could replace keys that come over http://. Use https:// or a file.", [nameof(TokenKeys)]);
        }
        if (SubjectRules.TryParse(CertificateRules, out _) is { } problem)
        {
            yield return new(problem, [nameof(CertificateRules)]);
        }
    }
}
