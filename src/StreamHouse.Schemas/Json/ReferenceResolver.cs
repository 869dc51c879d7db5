using System.Globalization;
using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>Finds the target of a <c>$ref</c> in a document or its references. It looks nowhere else.</summary>
internal sealed class ReferenceResolver(WorkBudget budget)
{
    private readonly Dictionary<(SchemaSource, int), Dictionary<string, JsonElement>> _children = [];
    private readonly Dictionary<SchemaSource, Dictionary<string, SchemaResource>> _known = [];
    private readonly Dictionary<(SchemaResource, string), SchemaResource?> _documents = [];

    /// <summary>Returns the absolute form of an address without its fragment, or null if it is invalid.</summary>
    public Uri? Absolute(Uri origin, string address)
    {
        budget.Spend(20 + origin.OriginalString.Length + address.Length);
        return Uri.TryCreate(origin, address.Split('#', 2)[0], out Uri? absolute) ? absolute : null;
    }

    public (SchemaResource Resource, JsonElement Element)? Find(SchemaResource from, string reference)
    {
        string[] parts = reference.Split('#', 2);
        if ((parts[0].Length == 0 ? from : FindDocument(from, parts[0])) is not { } resource)
        {
            return null;
        }

        string fragment = parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "";
        JsonElement element = resource.Root;
        if (fragment is [not '/', ..])
        {
            return resource.Anchors.TryGetValue(fragment, out element) ? (resource, element) : null;
        }

        foreach (string step in fragment.Split('/').Skip(1))
        {
            string name = step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            if (!ChildrenOf(resource.Source, element).TryGetValue(name, out element))
            {
                return null;
            }
        }

        return (resource, element);
    }

    private SchemaResource? FindDocument(SchemaResource from, string address)
    {
        if (!_documents.TryGetValue((from, address), out SchemaResource? found))
        {
            Dictionary<string, SchemaResource> known = KnownTo(from.Source);
            _documents[(from, address)] = found = known.GetValueOrDefault(address)
                ?? (Absolute(from.Address, address) is { } absolute ? known.GetValueOrDefault(absolute.AbsoluteUri) : null);
        }

        return found;
    }

    /// <summary>Returns the names and ids of a document and of all that it refers to. The nearest one wins.</summary>
    private Dictionary<string, SchemaResource> KnownTo(SchemaSource source)
    {
        if (_known.TryGetValue(source, out Dictionary<string, SchemaResource>? known))
        {
            return known;
        }

        _known[source] = known = [];
        HashSet<SchemaSource> seen = [source];
        for (Queue<SchemaSource> queue = new([source]); queue.TryDequeue(out SchemaSource? next);)
        {
            foreach ((string name, SchemaSource target) in next.References)
            {
                known.TryAdd(name, target.Top);
                known.TryAdd(Absolute(next.Top.Address, name)?.AbsoluteUri ?? name, target.Top);
                if (seen.Add(target))
                {
                    queue.Enqueue(target);
                }
            }

            foreach ((string address, SchemaResource resource) in next.Resources)
            {
                budget.Spend(address.Length);
                known.TryAdd(address, resource);
            }
        }

        return known;
    }

    /// <summary>A <see cref="JsonElement"/> searches its children one by one, which would be quadratic for many definitions.</summary>
    private Dictionary<string, JsonElement> ChildrenOf(SchemaSource source, JsonElement parent)
    {
        (SchemaSource, int) key = (source, source.OffsetOf(parent));
        return _children.GetValueOrDefault(key) ?? (_children[key] = parent.ValueKind switch
        {
            JsonValueKind.Object => parent.EnumerateObject().ToDictionary(member => member.Name, member => member.Value),
            JsonValueKind.Array => parent.EnumerateArray().Index().ToDictionary(at => at.Index.ToString(CultureInfo.InvariantCulture), at => at.Item),
            _ => [],
        });
    }
}
