using StreamHouse.Client;

namespace StreamHouse.WebConsole.Groups;

/// <summary>The last reset of each group in a browser tab, so that the person can look at other pages before undoing it.</summary>
internal sealed class LastResets
{
    private const int GroupsMax = 20;

    private readonly List<GroupReset> _resets = [];

    /// <summary>Returns null if there is nothing to undo.</summary>
    public GroupReset? Find(string group) => _resets.Find(reset => reset.Group == group);

    public void Add(GroupReset reset)
    {
        Forget(reset.Group);
        _resets.Add(reset);
        _resets.RemoveRange(0, Math.Max(0, _resets.Count - GroupsMax));
    }

    public void Forget(string group) => _resets.RemoveAll(reset => reset.Group == group);
}
