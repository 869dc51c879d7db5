using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Keeps <see cref="StoredMirror.PassedTopics"/>, so that a warning outlasts the mirror that it is about.</summary>
internal static class PassedTopics
{
    private const int NamesMax = 20;

    public static string[] Of(StoredMirror mirror) => mirror.PassedTopics?.Split(',') ?? [];

    public static StoredMirror Change(StoredMirror row, IEnumerable<string> added, IEnumerable<string> removed) => row with
    {
        PassedTopics = string.Join(',', Of(row).Except(removed).Union(added).Take(NamesMax)) is { Length: > 0 } names ? names : null,
    };

    /// <summary>Tells the link's other mirrors that the stray records of a forced promotion can no longer be counted.</summary>
    public static async Task NoteEndAsync(LinkServices services, StoredMirror ending, CancellationToken ct)
    {
        if (ending is not { IsForced: true, IsRetired: false })
        {
            return;
        }
        foreach (StoredMirror other in services.Book.Rows.Mirrors.Where(
            m => m.Groups.Length > 0 && m.AgentGroup == ending.AgentGroup && m.Link.Equals(ending.Link, StringComparison.OrdinalIgnoreCase)))
        {
            await services.Book.ChangeMirrorAsync(other.Topic, row => row.Phase == MirrorPhase.Promoted ? row : Change(row, [ending.Source], []), ct);
        }
    }
}
