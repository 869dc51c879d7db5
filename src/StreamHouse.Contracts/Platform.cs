namespace StreamHouse.Contracts;

/// <summary>How a server uses sockets, files, locks and limits of the operating system.</summary>
public enum Platform
{
    /// <summary>The fastest way on this system. Linux has its own; other systems use the portable one.</summary>
    Native,

    /// <summary>The way of macOS and Windows, also on Linux.</summary>
    Portable,
}
