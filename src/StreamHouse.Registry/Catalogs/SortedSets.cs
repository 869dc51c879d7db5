using System.Collections.Immutable;

namespace StreamHouse.Registry.Catalogs;

/// <summary>Reads ranges of sorted sets.</summary>
internal static class SortedSets
{
    /// <summary>Returns the items from the first that is not below <paramref name="start"/>.</summary>
    public static IEnumerable<T> From<T>(this ImmutableSortedSet<T> set, T start)
    {
        int found = set.IndexOf(start);
        for (int at = found >= 0 ? found : ~found; at < set.Count; at++)
        {
            yield return set[at];
        }
    }

    /// <summary>Returns the items that are not above <paramref name="start"/>, the highest first.</summary>
    public static IEnumerable<T> DownFrom<T>(this ImmutableSortedSet<T> set, T start)
    {
        int found = set.IndexOf(start);
        for (int at = found >= 0 ? found : ~found - 1; at >= 0; at--)
        {
            yield return set[at];
        }
    }
}
