namespace StreamHouse.Threads;

/// <summary>The result of <see cref="CurrentWork.ResumeBriefly"/>.</summary>
public readonly ref struct BriefCaller : IDisposable
{
    [ThreadStatic]
    private static bool _isCurrent;

    /// <summary>Whether the caller may resume on a disk's thread, because waking the pool would cost more than its work.</summary>
    internal static bool IsCurrent => _isCurrent;

    /// <summary>Ends the promise.</summary>
    public void Dispose() => _isCurrent = false;

    internal static BriefCaller Begin()
    {
        _isCurrent = true;
        return default;
    }
}
