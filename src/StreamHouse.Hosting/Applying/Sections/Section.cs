using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>One part of a file, such as its topics: how it is read, compared with the server, and exported.</summary>
internal abstract class Section(string key)
{
    public string Key => key;

    /// <summary>Whether the changes can restrict their own caller. They come last then.</summary>
    public virtual bool BindsCaller => false;

    /// <summary>Reads and checks the section without a server.</summary>
    public abstract void Read(Field section, Mistakes mistakes);

    /// <summary>Plans what the section declares.</summary>
    public abstract Task PlanAsync(Plan plan, Place section);

    /// <summary>Plans deletions that must follow the other sections' changes.</summary>
    public virtual Task PruneAsync(Plan plan, Place section) => Task.CompletedTask;

    /// <summary>
    /// Returns the claims of all entries. It leaves out what the caller may not change, because a claim lets a later file prune a thing, and keeps
    /// other files from doing so.
    /// </summary>
    public abstract IEnumerable<string> ListClaims(Plan plan);

    /// <summary>Returns the present state, or null to leave the section out.</summary>
    public abstract Task<JsonNode?> ExportAsync(Plan plan);
}

/// <summary>A section that is a list.</summary>
/// <param name="key">The section's name.</param>
/// <param name="keys">The keys that an entry can have.</param>
internal abstract class ListSection<T>(string key, params string[] keys) : Section(key)
{
    private readonly List<(Entry Entry, T Wanted)> _entries = [];

    protected IReadOnlyList<(Entry Entry, T Wanted)> Entries => _entries;

    public override void Read(Field section, Mistakes mistakes)
    {
        Dictionary<string, int> lines = [];
        foreach (Field item in section.Items())
        {
            mistakes.Try(() => mistakes.NoteUnknown(item.Members(), keys));
            mistakes.Try(() =>
            {
                Entry entry = new(item, keys);
                T wanted = item.Check(() => Read(entry, mistakes));
                string name = NameOf(wanted);
                if (!lines.TryAdd(name, item.Line))
                {
                    throw new FileMistake(item.Line, $"The {name} is also in line {lines[name]}. Remove one of them.");
                }
                _entries.Add((entry, wanted));
            });
        }
    }

    protected abstract T Read(Entry entry, Mistakes mistakes);

    /// <summary>Names an entry, such as <c>topic 'orders'</c>. Two entries with one name are a mistake.</summary>
    protected abstract string NameOf(T wanted);

    protected IEnumerable<(Entry Entry, T Wanted)> EntriesOf(Plan plan) => _entries.Where(pair => plan.Only?.Contains(pair.Entry) != false);
}
