using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Recovery;

/// <summary>Reads each checkpoint or backup when its index appears. Fails the run if one of its objects goes before that index does.</summary>
internal sealed class IndexWatch
{
    public IndexWatch(SimBucket bucket, string folder)
    {
        bucket.Added = key => Guard(() =>
        {
            if (key.Split('/') is [_, var parent, var name] && parent == folder && name.EndsWith(".json", StringComparison.Ordinal) && Counts(name))
            {
                All.Add(Present[key] = CheckpointImage.Read(bucket, key));
            }
        });
        bucket.Deleted = (key, _) => Guard(() =>
        {
            if (Present.Remove(key, out CheckpointImage? image))
            {
                Removed(image);
            }
            WrittenLog.Demand(!Present.Values.Any(kept => kept.Objects.Contains(key)), () => $"'{key}' was deleted, but an index still needs it.");
        });

        // The caller must not take a finding for a failing store.
        void Guard(Action check)
        {
            try
            {
                check();
            }
            catch (Exception e)
            {
                bucket.Kernel.Fail(e);
            }
        }
    }

    public List<CheckpointImage> All { get; } = [];

    public Dictionary<string, CheckpointImage> Present { get; } = [];

    public Func<string, bool> Counts { get; init; } = static _ => true;

    public Action<CheckpointImage> Removed { get; init; } = static _ => { };
}
