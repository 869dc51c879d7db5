namespace StreamHouse.Services.Security.Rules;

/// <summary>The logins at the console that a user has ended. A login is known by the time at which it began.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Ended">The newest ended logins.</param>
/// <param name="AllThrough">All logins up to this time have ended too. That bounds the list.</param>
/// <param name="Expiry">All logins that the user has ended expire by this time. The document is then removed.</param>
internal sealed record Logouts(string User, IReadOnlyList<DateTimeOffset> Ended, DateTimeOffset? AllThrough, DateTimeOffset Expiry)
{
    public const int ListedMax = 64;

    public bool Covers(DateTimeOffset began) => began <= AllThrough || Ended.Contains(began);

    public Logouts With(DateTimeOffset began, DateTimeOffset expiry)
    {
        DateTimeOffset[] all = [.. (Covers(began) ? Ended : Ended.Append(began)).OrderDescending()];
        return new(User, [.. all.Take(ListedMax)], all.Length > ListedMax ? all[ListedMax] : AllThrough, expiry > Expiry ? expiry : Expiry);
    }
}
