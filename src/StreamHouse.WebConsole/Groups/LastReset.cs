using StreamHouse.Client;

namespace StreamHouse.WebConsole.Groups;

/// <summary>The last reset of a browser tab, so that the person can look at other pages before undoing it.</summary>
internal sealed class LastReset
{
    /// <summary>Null if there is nothing to undo.</summary>
    public GroupReset? Reset { get; set; }
}
