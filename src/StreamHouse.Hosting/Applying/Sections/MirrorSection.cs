using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.PlainText;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>Mirrors and patterns of mirrors. Their links stay in the server's settings, with the secrets.</summary>
internal sealed class MirrorSection()
    : ListSection<MirrorRequest>("mirrors", "topic", "pattern", "link", "source", "groups", "acls", "bytesPerSecond", "durability")
{
    private const int PatternsMax = 200;

    private readonly HashSet<string> _compiled = [];

    public override async Task PlanAsync(Plan plan, Place section)
    {
        // A source that hangs must cost one timeout, and not one for each of its mirrors.
        Dictionary<string, Problem> failedLinks = [];

        // Patterns come last, because they would take the names of single mirrors.
        foreach ((Entry entry, MirrorRequest declared) in EntriesOf(plan).OrderBy(pair => pair.Wanted.Topic is null))
        {
            MirrorRequest wanted = declared with { Durability = TopicSection.Fit(plan, entry, NameOf(declared), declared.Durability) };
            if (wanted.Topic is { } name && !plan.DeclaredTopics.Add(name))
            {
                plan.Refuse(Place.Of(entry), $"'{name}' is also under 'topics'. A mirror creates its own topic, so remove one of them.");
            }
            else if (wanted.Topic is { } own && plan.DeclaredTopics.FirstOrDefault(other => TopicName.Collide(own, other)) is { } similar)
            {
                plan.Refuse(Place.Of(entry), $"Mirror '{own}' collides with '{similar}': names must differ in more than '.' and '_'.");
            }
            else if (failedLinks.TryGetValue(wanted.Link, out Problem? failure))
            {
                plan.Problems.Add(failure with { Place = Place.Of(entry) });
            }
            else if (!await plan.TryAsync(Place.Of(entry), _ => CompareAsync(plan, entry, wanted))
                && plan.Problems[^1].Code == BrokerErrorCode.LinkFailed)
            {
                failedLinks[wanted.Link] = plan.Problems[^1];
            }
        }
    }

    public override async Task PruneAsync(Plan plan, Place section)
    {
        List<MirrorRequest> wanted = [.. Entries.Select(pair => pair.Wanted)];
        foreach (MirrorRequest pattern in (await ListPatternsAsync(plan)).ExceptBy(wanted.Select(NameOf), NameOf))
        {
            string claim = Claim.OfPattern(plan.Memory.AgentGroup, pattern.Link, pattern.Pattern!);
            if (!plan.MayPrune(section, claim, NameOf(pattern)))
            {
                continue;
            }
            plan.Caller.Demand(RightTo.ChangeMirrors);
            plan.Changes.Add(new Change(
                section, Verb.Delete, "pattern", pattern.Pattern!, $"link {pattern.Link}",
                () => plan.Checked.Mirrors.DeletePatternAsync(pattern.Link, pattern.Pattern!, plan.Cancellation))
            {
                Pruned = [claim],
            });
        }
        foreach (MirrorInfo mirror in await ListSingleAsync(plan, wanted, (_, _) => true))
        {
            string name = mirror.Topic;
            bool stays = plan.DeclaredTopics.Contains(name) || plan.UsedTopics.Contains(name) || mirror.State == MirroringState.Promoting;
            if (!stays && plan.Broker.Topics.Find(name) is { } topic && plan.MayPrune(section, Claim.OfMirror(topic), $"mirror '{name}'"))
            {
                plan.Caller.Demand(RightTo.ChangeMirrors);
                plan.Changes.Add(new Change(section, Verb.Delete, "mirror", name, "", () => plan.Checked.Mirrors.DeleteAsync(name, plan.Cancellation))
                {
                    Loss = await Losses.OfDeletionAsync(plan, topic),
                    Pruned = [Claim.OfMirror(topic)],
                });
            }
        }
    }

    public override IEnumerable<string> ListClaims(Plan plan)
    {
        foreach ((Entry entry, MirrorRequest wanted) in Entries.Where(_ => plan.Caller.May(RightTo.ChangeMirrors)))
        {
            if (wanted.Pattern is { } pattern)
            {
                yield return Claim.OfPattern(plan.Memory.AgentGroup, wanted.Link, pattern);
            }
            else if (plan.Broker.Topics.Find(wanted.Topic!) is { } topic)
            {
                yield return Claim.OfMirror(topic);
            }
            if (entry["bytesPerSecond"] is not null && ClaimOfLimit(plan, wanted) is { } limit)
            {
                yield return limit;
            }
        }
    }

    public override async Task<JsonNode?> ExportAsync(Plan plan)
    {
        List<MirrorRequest> patterns = [.. (await ListPatternsAsync(plan)).OrderBy(NameOf, StringComparer.Ordinal)];
        IEnumerable<MirrorRequest> singles = (await ListSingleAsync(plan, patterns, HasSameOptions)).Select(mirror => RequestOf(plan, mirror));
        return new JsonArray([.. patterns.Concat(singles).Select(mirror => Export(plan, mirror))]);

        bool HasSameOptions(MirrorRequest pattern, MirrorInfo mirror) =>
            Shown.Values(OptionsOf(plan, pattern)) == Shown.Values(OptionsOf(plan, RequestOf(plan, mirror)));
    }

    protected override MirrorRequest Read(Entry entry, Mistakes mistakes)
    {
        if (entry.Require("topic", "pattern").Key == "pattern" && entry["source"] is { } source)
        {
            throw source.Refuse("needs a topic. The mirrors of a pattern keep their names.");
        }
        Field? rate = entry["bytesPerSecond"];
        return new MirrorRequest(entry.Require("link").Name())
        {
            Topic = entry["topic"]?.Name(TopicName.ThrowIfInvalid),
            Source = entry["source"]?.Name(TopicName.ThrowIfInvalid),
            Pattern = entry["pattern"]?.Name(CheckPattern),
            Groups = entry["groups"]?.Text() is "" ? "" : entry["groups"]?.Name(CheckPattern),
            CopiesAcls = entry["acls"]?.Flag() ?? false,
            BytesPerSecond = rate?.Check(() => Sizes.ParseRate(rate.Amount())) ?? 0,
            Durability = TopicSection.ReadDurability(entry),
        };
    }

    protected override string NameOf(MirrorRequest wanted) =>
        wanted.Topic is { } topic ? $"mirror '{topic}'" : $"pattern '{wanted.Pattern}' of the link '{wanted.Link.ToLowerInvariant()}'";

    private static bool IsSame(string link, string other) => link.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static async Task<IReadOnlyList<MirrorRequest>> ListPatternsAsync(Plan plan)
    {
        plan.Caller.Demand(RightTo.DescribeMirrors);
        return plan.Broker.Mirrors is { } mirrors ? await mirrors.ListPatternsAsync(plan.Cancellation) : [];
    }

    // A promoted mirror is a topic now, and a pattern can stand for its mirrors.
    private static async Task<IEnumerable<MirrorInfo>> ListSingleAsync(
        Plan plan, List<MirrorRequest> requests, Func<MirrorRequest, MirrorInfo, bool> standsFor)
    {
        List<(MirrorRequest Request, Func<string, bool> Matches)> patterns =
            [.. requests.Where(request => request.Pattern is not null).Select(request => (request, NamePattern.Compile(request.Pattern!)))];
        return (await plan.ReadMirrorsAsync())
            .Where(mirror => mirror.State != MirroringState.Promoted && plan.Caller.May(RightTo.DescribeTopic, mirror.Topic))
            .Where(mirror => mirror.Source != mirror.Topic
                || !patterns.Exists(p => IsSame(p.Request.Link, mirror.Link) && p.Matches(mirror.Topic) && standsFor(p.Request, mirror)));
    }

    private static MirrorRequest RequestOf(Plan plan, MirrorInfo mirror) => new(mirror.Link)
    {
        Topic = mirror.Topic,
        Source = mirror.Source,
        Groups = mirror.Groups,
        CopiesAcls = mirror.CopiesAcls,
        BytesPerSecond = mirror.BytesPerSecond,
        Durability = plan.Broker.Topics.Find(mirror.Topic)?.Durability,
    };

    private static JsonObject Export(Plan plan, MirrorRequest mirror) => Shown.Entry(
        ("topic", mirror.Topic),
        ("pattern", mirror.Pattern),
        ("link", mirror.Link),
        ("source", mirror.Source == mirror.Topic ? null : mirror.Source),
        ("groups", mirror.Groups == NamePattern.All ? null : mirror.Groups),
        ("acls", mirror.CopiesAcls ? true : null),
        ("bytesPerSecond", mirror.BytesPerSecond > 0 ? Sizes.Format(mirror.BytesPerSecond) : null),
        ("durability", TopicSection.ExportDurability(plan, mirror.Durability)));

    private static Dictionary<string, string> OptionsOf(Plan plan, MirrorRequest mirror) =>
        Export(plan, mirror).Skip(1).ToDictionary(option => option.Key, option => option.Value!.ToString());

    private static string? ClaimOfLimit(Plan plan, MirrorRequest mirror)
    {
        if (mirror.Pattern is { } pattern)
        {
            return Claim.OfPatternLimit(plan.Memory.AgentGroup, mirror.Link, pattern);
        }
        return plan.Broker.Topics.Find(mirror.Topic!) is { } topic ? Claim.OfMirrorLimit(topic) : null;
    }

    private static bool PrunesLimit(Plan plan, Entry entry, MirrorRequest present) => present.BytesPerSecond > 0
        && ClaimOfLimit(plan, present) is { } claim && plan.MayPrune(Place.Of(entry), claim, $"limit of '{present.Topic ?? present.Pattern}'");

    private static string[] PrunedLimitOf(Plan plan, Entry entry, MirrorRequest wanted) =>
        wanted.BytesPerSecond == 0 && entry["bytesPerSecond"] is null && ClaimOfLimit(plan, wanted) is { } claim ? [claim] : [];

    // An option that the file leaves out stays as it is.
    private static MirrorRequest Complete(Plan plan, Entry entry, MirrorRequest wanted, MirrorRequest present) => wanted with
    {
        Link = IsSame(wanted.Link, present.Link) ? present.Link : wanted.Link,
        Groups = wanted.Groups ?? present.Groups,
        CopiesAcls = entry["acls"] is null ? present.CopiesAcls : wanted.CopiesAcls,
        BytesPerSecond = entry["bytesPerSecond"] is null && !PrunesLimit(plan, entry, present) ? present.BytesPerSecond : wanted.BytesPerSecond,
        Durability = wanted.Durability ?? present.Durability,
    };

    private static async Task CompareAsync(Plan plan, Entry entry, MirrorRequest wanted)
    {
        plan.Caller.Demand(RightTo.DescribeMirrors);
        MirrorRequest? present;
        if (wanted.Topic is { } topic)
        {
            plan.Caller.Demand(RightTo.FilterByTopic, topic);
            MirrorInfo? mirror = (await plan.ReadMirrorsAsync()).FirstOrDefault(found => found.Topic == topic);
            if (mirror?.State is MirroringState.Promoting or MirroringState.Promoted)
            {
                plan.Warn(Place.Of(entry), $"Mirror '{topic}' was promoted, and stays so. Move it to 'topics'.");
                return;
            }
            present = mirror is null ? null : RequestOf(plan, mirror);
        }
        else
        {
            present = (await ListPatternsAsync(plan)).FirstOrDefault(found => found.Pattern == wanted.Pattern && IsSame(found.Link, wanted.Link));
        }
        await (present is null
            ? PlanRequestAsync(plan, entry, Verb.Create, wanted, Shown.Values(OptionsOf(plan, wanted)))
            : PlanOptionsAsync(plan, entry, Complete(plan, entry, wanted, present), OptionsOf(plan, present)));
    }

    private static async Task PlanOptionsAsync(Plan plan, Entry entry, MirrorRequest wanted, Dictionary<string, string> present)
    {
        SortedDictionary<string, string?> changes = Shown.Difference(present, OptionsOf(plan, wanted), prunes: _ => true);
        if (changes.Count == 0)
        {
            return;
        }
        string details = Shown.Changes(present, changes);
        if (wanted.Topic is not { } topic)
        {
            await PlanRequestAsync(plan, entry, Verb.Alter, wanted, details);
        }
        else if (changes.Keys.FirstOrDefault(key => key != "bytesPerSecond") is { } key)
        {
            plan.Refuse(Place.Of(entry, key), $"Mirror '{topic}' can change only bytesPerSecond. Delete it first, to get: {details}.");
        }
        else
        {
            plan.Caller.Demand(RightTo.ChangeMirrors);
            plan.Changes.Add(new Change(
                Place.Of(entry), Verb.Alter, "mirror", topic, details,
                () => plan.Checked.Mirrors.LimitAsync(topic, wanted.BytesPerSecond, plan.Cancellation))
            {
                Pruned = PrunedLimitOf(plan, entry, wanted),
            });
        }
    }

    private static async Task PlanRequestAsync(Plan plan, Entry entry, Verb verb, MirrorRequest wanted, string details)
    {
        await plan.Checked.Mirrors.CheckAsync(wanted, plan.Cancellation);
        if (wanted.Pattern is { } pattern)
        {
            plan.NewPatterns.Add(NamePattern.Compile(pattern));
        }
        plan.Changes.Add(new Change(
            Place.Of(entry), verb, wanted.Topic is null ? "pattern" : "mirror", wanted.Topic ?? wanted.Pattern!, details,
            () => plan.Checked.Mirrors.CreateAsync(wanted, plan.Cancellation))
        {
            Pruned = PrunedLimitOf(plan, entry, wanted),
        });
    }

    // Compiling is slow, and happens before any right is checked.
    private void CheckPattern(string pattern)
    {
        if (_compiled.Add(pattern))
        {
            NamePattern.Compile(_compiled.Count <= PatternsMax ? pattern : throw new FormatException($"A file has at most {PatternsMax} patterns."));
        }
    }
}
