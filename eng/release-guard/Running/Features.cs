namespace StreamHouse.ReleaseGuard.Running;

/// <summary>The parts of the product that the data of early releases lacks.</summary>
[Flags]
public enum Features
{
    None = 0,
    Logins = 1,
    Fleets = 2,
    Checkpoints = 4,
    Clusters = 8,
    Schemas = 16,
    Splits = 32,
    Regions = 64,
    Queues = 128,
    All = Logins | Fleets | Checkpoints | Clusters | Schemas | Splits | Regions | Queues,
}
