namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>The faults that a seed can draw.</summary>
internal enum Fault
{
    Crash,
    CrashLeader,
    Pause,
    OneWayCut,
    Partition,
    IsolateLeader,
    Heal,
    StallDisk,
    StallApply,
    Wipe,
    FlipBit,
    ChangeMembership,
    Transfer,
    ForgetLeader,
    Campaign,
    Compact,
    FalseAlarm,
    Lull,

    /// <summary>The leader is cut off, and the others hurry to replace it while its lease may still last.</summary>
    Coup,

    /// <summary>Some replicas stop applying, the membership changes several times, and then those replicas are left to themselves.</summary>
    Reshuffle,
}

/// <summary>How rough one seed is. Each seed disables some faults and makes others frequent. That finds more bugs than one average mix.</summary>
/// <remarks>Times are in hundredths of a tick.</remarks>
internal sealed class Weather
{
    public const int Tick = 100;

    public Weather(Random random)
    {
        int Any(params int[] values) => values[random.Next(values.Length)];

        Nodes = Any(3, 3, 3, 4, 5, 5, 6, 7);
        Founders = random.Next(3, Nodes + 1);
        Options = new RaftOptions
        {
            ClusterId = 17,
            LeaseTicks = Any(0, 5),
            AppendBytesMax = Any(1, 1, 150, 1 << 20),
            InFlightAppendsMax = Any(1, 3, 256),
            InFlightBytesMax = Any(100, 1 << 20),
            UnappliedBytesMax = Any(500, 1 << 20),
        };
        (LossPercent, RepeatPercent, LatePercent) = (Any(0, 0, 2, 10, 25), Any(0, 2, 10), Any(0, 2, 10));
        (NetworkDelay, DiskDelay, ApplyDelay) = (Any(10, 10, 40, 150), Any(10, 10, 100, 400), Any(5, 5, 50, 400));
        (RequestGap, FaultGap) = (Any(100, 300, 1000), Any(300, 1000, 3000));
        (AmbushPercent, Quiesces) = (Any(0, 30, 80), Any(0, 1) == 1);
        Faults = [Fault.Heal, .. Enum.GetValues<Fault>().SelectMany(fault => Enumerable.Repeat(fault, Any(0, 0, 1, 1, 4)))];
    }

    public int Nodes { get; }

    public int Founders { get; }

    public RaftOptions Options { get; }

    public int LossPercent { get; }

    public int RepeatPercent { get; }

    /// <summary>The share of messages that arrive several election time-outs late.</summary>
    public int LatePercent { get; }

    public int NetworkDelay { get; }

    public int DiskDelay { get; }

    public int ApplyDelay { get; }

    public int RequestGap { get; }

    public int FaultGap { get; }

    /// <summary>How often a fault strikes just after an election, a vote or a membership change, where the protocol is most delicate.</summary>
    public int AmbushPercent { get; }

    public bool Quiesces { get; }

    public Fault[] Faults { get; }
}
