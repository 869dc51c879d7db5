namespace StreamHouse.Services.Starting;

/// <summary>Whether the cause of a failed start can go away by itself.</summary>
internal enum StartRetry
{
    /// <summary>No. The operator has to change something.</summary>
    Never,

    /// <summary>Another process holds a port or the data folder. If it is about to stop, it ends within its <c>ShutdownTimeout</c>.</summary>
    WhileAnotherProcessStops,

    /// <summary>The disk is full, or a store does not work. It may recover within <c>StartTimeout</c>.</summary>
    WhileStorageRecovers,
}
