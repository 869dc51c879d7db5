using System.Globalization;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Users;

/// <summary>A user who logs in with a password. Users of tokens and certificates are not stored.</summary>
/// <param name="Name">The name.</param>
/// <param name="Credentials">One for each mechanism that the user can use, in the order of the mechanisms. Never empty.</param>
/// <param name="IsSuper">Whether this is the first administrator, whom ACLs do not bind.</param>
internal sealed record User(string Name, IReadOnlyList<ScramCredential> Credentials, bool IsSuper = false)
{
    /// <summary>The name of clients that have not logged in.</summary>
    public const string Anonymous = "ANONYMOUS";

    public const int NameCharsMax = 255;

    private const int PasswordCharsMin = 8;
    private const int PasswordCharsMax = 1024;

    /// <summary>Tells this user from an earlier one of the same name. It stays when the password changes.</summary>
    public Guid Id { get; init; } = Guid.NewGuid();

    /// <summary>Creates a user with credentials for all mechanisms.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: the name or the password is not allowed.</exception>
    public static User WithPassword(string name, string password)
    {
        string? problem = FindProblem(name) ?? FindProblemOfPassword(password);
        return problem is null
            ? new User(name, [.. Enum.GetValues<ScramMechanism>().Select(mechanism => ScramCredential.FromPassword(mechanism, password))])
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, problem);
    }

    /// <summary>Says why a user cannot have this name. Null if it can.</summary>
    public static string? FindProblem(string name) =>
        name.Length is 0 or > NameCharsMax ? $"A user name needs 1 to {NameCharsMax} characters."
        : name.Any(IsInvisible) ? "A user name must not contain control characters or invisible ones."
        : name is Anonymous or "*" ? $"No user can be called {name}, because that has its own meaning in ACLs."
        : null;

    /// <summary>Says why a password is not allowed, without quoting it. Null if it is allowed.</summary>
    public static string? FindProblemOfPassword(string password) =>
        password.Length is < PasswordCharsMin or > PasswordCharsMax || password.Any(char.IsControl)
            ? $"A password needs {PasswordCharsMin} to {PasswordCharsMax} characters, and none of them may be a control character." : null;

    /// <summary>Whether a character could hide or break a line of text.</summary>
    public static bool IsInvisible(char c) => char.GetUnicodeCategory(c)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    public ScramCredential? Find(ScramMechanism mechanism) => Credentials.FirstOrDefault(c => c.Mechanism == mechanism);
}
