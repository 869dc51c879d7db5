using System.Globalization;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// The last starts of a cluster's servers, each as <c>number:id</c>, with commas between them. Metadata that comes back from a copy repeats the
/// numbers of its lost starts, but never their random ids.
/// </summary>
/// <remarks>
/// A <i>mark</i>, <c>number:id:version</c>, names a moment of the metadata by its last start and the cluster's version. Each new leader epoch raises that
/// version. A copy may have the start but not the epoch. Its next start shows that, because each id ends with the version at which it was added.
/// </remarks>
public static class ServerStarts
{
    /// <summary>The name of the chain among the stored settings.</summary>
    public const string Name = "starts";

    /// <summary>The name under which the cluster's version comes with the chain. It is not stored there.</summary>
    public const string VersionName = "starts version";

    /// <summary>The number of starts that a chain keeps.</summary>
    public const int Length = 128;

    private const int StartCharsMax = 32;

    /// <summary>Adds the start of a process at a version of the cluster, and drops the oldest one of a full chain.</summary>
    public static string Extend(string? chain, Guid incarnation, long version)
    {
        string[] starts = Split(chain);
        long number = starts.Length == 0 ? 1 : NumberOf(starts[^1]) + 1;
        string start = string.Create(CultureInfo.InvariantCulture, $"{number}:{incarnation.GetHashCode():x8}-{version}");
        return string.Join(',', starts.Append(start).TakeLast(Length));
    }

    /// <summary>Returns the last start. Null if there is none.</summary>
    public static string? FindLast(string? chain) => Split(chain).LastOrDefault();

    /// <summary>Returns the mark of a chain and a version that were read together. Without a version, it is only the last start.</summary>
    public static string? FindMark(string? chain, string? version) =>
        FindLast(chain) is { } last ? Parse(version) is > 0 and var known ? string.Create(CultureInfo.InvariantCulture, $"{last}:{known}") : last : null;

    /// <summary>Returns the start of a mark.</summary>
    public static string? StartOf(string? mark) => mark?.Split(':') is [var number, var id, _] ? $"{number}:{id}" : mark;

    /// <summary>Returns the later of two marks of one history.</summary>
    public static string? Later(string? one, string? other) =>
        one is null || (other is not null && one != other && OrderOf(other).CompareTo(OrderOf(one)) > 0) ? other : one;

    /// <summary>Whether the chain has the start of a mark, or begins after it. A newer chain of this history then judges the mark alike.</summary>
    public static bool Covers(string? chain, string mark) =>
        Split(chain) is [var first, ..] starts && (starts.Contains(StartOf(mark)) || OrderOf(mark).Start < NumberOf(first));

    /// <summary>Whether a start or a mark belongs to another history. False if the chain cannot tell, because it is missing or begins later.</summary>
    public static bool Contradicts(string? chain, string? mark)
    {
        if (StartOf(mark) is not { } start || Split(chain) is not [var first, ..] starts || NumberOf(start) < NumberOf(first))
        {
            return false;
        }
        int index = Array.IndexOf(starts, start);
        long reached = VersionOfMark(mark!);
        return index < 0 || starts.Skip(index + 1).Any(later => VersionOfStart(later) is > 0 and var added && added <= reached);
    }

    // The text may come from another cluster.
    private static string[] Split(string? chain) => Array.FindAll(chain?.Split(',') ?? [], static start => NumberOf(start) > 0);

    private static (long Start, long Version) OrderOf(string mark) => (NumberOf(StartOf(mark)!), VersionOfMark(mark));

    private static long NumberOf(string start) => start.Length <= StartCharsMax && start.Split(':') is [var digits, _] ? Parse(digits) : 0;

    // Servers before 0.7 add their starts without a version.
    private static long VersionOfStart(string start) => start.Split('-') is [_, var digits] ? Parse(digits) : 0;

    private static long VersionOfMark(string mark) => mark.Split(':') is [_, _, var digits] ? Parse(digits) : 0;

    private static long Parse(string? digits) => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;
}
