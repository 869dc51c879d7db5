namespace StreamHouse.Simulation.Mixed;

/// <summary>What a seed of <see cref="MixedScenario"/> can switch on.</summary>
internal enum Feature
{
    Wipe,
    Replace,
    Grow,
    Restore,
    Undelete,
    PutBack,
    Trim,
    Split,
    LateGroup,
    Mirror,
    Promote,
    Force,
    FailBack,
    Counter,
    Schemas,
    WrongClock,
    Stall,
    Crash,
    CutLink,
    Transactions,
    Compaction,
    Classic,
    Queues,
}
