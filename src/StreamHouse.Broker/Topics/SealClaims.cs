using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>What one attempt at a promotion asks of its source's seal.</summary>
internal enum SealStep
{
    /// <summary>The source takes no records. Several mirrors may ask for that.</summary>
    Hold = 1,

    /// <summary>The mirror is about to take writes. Only one may ask for that.</summary>
    TakeOver = 2,

    /// <summary>The mirror no longer needs the seal.</summary>
    Release = 3,
}

/// <summary>
/// The owners of a topic's seal, as <c>owner:turn</c> in one setting. A mirror sets only its own claim, and the topic keeps each owner's highest turn.
/// So a late request changes nothing, and the seal ends with its last owner.
/// </summary>
internal static class SealClaims
{
    public const string Name = "streamhouse.sealed.by";

    // Owns a seal that was set without a claim.
    private const string Operator = "operator";
    private const int Steps = 3, ClaimsMax = 32, OwnerCharsMax = 64;

    public static long TurnOf(int attempt, SealStep step) => ((long)attempt * Steps) + (int)step;

    /// <summary>The first attempt whose turns are all above this one.</summary>
    public static int AttemptAfter(long turn) => (int)((turn + Steps - 1) / Steps);

    public static string Format(string owner, long turn) => string.Create(CultureInfo.InvariantCulture, $"{owner}:{turn}");

    /// <summary>Returns an owner's turn, or 0. An operator who has removed the seal has released all claims.</summary>
    public static long Find(string claims, bool isSealed, string owner) => Read(claims, isSealed).Find(c => c.Owner == owner).Turn;

    /// <summary>Whether a topic has been sealed ever since this owner took it over.</summary>
    public static bool IsTakenOver(TopicConfig config, string owner) =>
        Read(config[Name], config.IsSealed).Exists(c => c.Owner == owner && c.TakesOver);

    /// <summary>Whether a topic has been sealed ever since any mirror took it over.</summary>
    public static bool IsTakenOver(TopicConfig config) => Read(config[Name], config.IsSealed).Exists(static c => c.TakesOver);

    /// <summary>Gives a topic the seal and the claims of the topic whose name it takes.</summary>
    public static TopicConfig Carry(TopicConfig from, TopicConfig to)
    {
        TopicConfig config = from.IsSealed ? to.With(TopicConfig.SealedName, "true") : to.Without(TopicConfig.SealedName);
        return from[Name].Length > 0 ? config.With(Name, from[Name]) : config.Without(Name);
    }

    /// <summary>Merges the claims that a change sets into the stored ones, and seals or unseals the topic.</summary>
    /// <exception cref="BrokerException">A claim is malformed, or another mirror has taken over.</exception>
    public static TopicConfig Merge(TopicConfig stored, TopicConfig changed)
    {
        List<Claim> claims = Read(stored[Name], stored.IsSealed);
        List<Claim> asked = changed[Name] == stored[Name] ? [] : Array.ConvertAll(TopicSetting.Items(changed[Name]), Require).ToList();
        asked.RemoveAll(claim => claims.Exists(c => c.Owner == claim.Owner && c.Turn >= claim.Turn));
        if (asked.Count == 0)
        {
            return claims.Count == 0 || (changed[Name].Length == 0 && !changed.IsSealed) ? changed : With(changed, claims);
        }
        if (stored.IsSealed && !claims.Exists(c => c.Holds))
        {
            asked.Insert(0, new Claim(Operator, claims.Find(c => c.Owner == Operator).Turn + 1));
        }
        foreach (Claim claim in asked)
        {
            claims.RemoveAll(c => c.Owner == claim.Owner);
            claims.Add(claim);
        }
        if (claims.Count(c => c.TakesOver) > 1)
        {
            throw Invalid("Another mirror of this topic is promoted, or about to be. Cancel this promotion, or force it to get two writable topics.");
        }
        while (claims.Count > ClaimsMax)
        {
            claims.RemoveAt(claims.FindIndex(c => !c.Holds) is >= 0 and var oldest ? oldest : throw Invalid("The seal has too many owners."));
        }
        return With(claims.Exists(c => c.Holds) ? changed.With(TopicConfig.SealedName, "true") : changed.Without(TopicConfig.SealedName), claims);
    }

    private static TopicConfig With(TopicConfig config, List<Claim> claims) =>
        config.With(Name, string.Join(',', claims.Select(c => Format(c.Owner, c.Turn))));

    private static List<Claim> Read(string text, bool isSealed) =>
    [
        .. TopicSetting.Items(text).Select(Parse).OfType<Claim>().Select(c => isSealed ? c : c with { Turn = (long)AttemptAfter(c.Turn) * Steps }),
    ];

    private static Claim? Parse(string text) => text.Split(':') is [{ Length: > 0 and <= OwnerCharsMax } owner, var number]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long turn) && turn is > 0 and <= int.MaxValue
            ? new Claim(owner, turn)
            : null;

    private static Claim Require(string text) =>
        Parse(text) ?? throw Invalid($"Only mirrors write '{Name}'. To seal or unseal a topic, change '{TopicConfig.SealedName}'.");

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidConfig, message);

    private readonly record struct Claim(string Owner, long Turn)
    {
        public bool Holds => Turn % Steps != 0;

        public bool TakesOver => Turn % Steps == (int)SealStep.TakeOver;
    }
}
