using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>Takes the steps of a seed's features in a random order, while the applications work. Then it audits.</summary>
internal sealed class Operator : IDisposable
{
    private readonly Stage _stage;
    private readonly NodeSteps _nodes;
    private readonly TopicSteps _topic;
    private readonly MirrorSteps _mirrors;
    private readonly Counters _counters;
    private readonly CopySteps _copies;

    public Operator(Stage stage)
    {
        (_stage, _nodes, _topic, _counters) = (stage, new(stage), new(stage), new(stage));
        _mirrors = new(stage);
        _copies = new(stage, _mirrors, _counters);
    }

    private SimRandom Random => _stage.Random;

    public async Task RunAsync(IReadOnlySet<Feature> features)
    {
        await _topic.CreateAsync(hasLocalGroup: features.IsSupersetOf([Feature.Force, Feature.FailBack]) && Random.Chance(0.5));
        await (features.Contains(Feature.Counter) ? _counters.CreateAsync() : Task.CompletedTask);
        await (features.Contains(Feature.Schemas) ? _topic.RegisterSchemaAsync(_stage.Home) : Task.CompletedTask);

        // Compaction needs some seconds, so it often begins with the topic. But it would then prevent each split.
        bool compactsFirst = features.Contains(Feature.Compaction) && Random.Chance(features.Contains(Feature.Split) ? 0.2 : 0.7);
        await (compactsFirst ? _topic.CompactAsync() : Task.CompletedTask);
        _stage.StartApplications();
        List<Step> agenda = [.. features.Order().Where(feature => !compactsFirst || feature != Feature.Compaction).SelectMany(StepsOf)];
        while (!_stage.IsDamaged && agenda.FindAll(step => step.IsPossible()) is [_, ..] possible)
        {
            await _stage.Writer.HurryAsync(Random.Next(4));
            await (Random.Chance(0.6) ? _counters.WorkAsync(Random.Pick(_stage.Sites)) : Task.CompletedTask);
            await _stage.WaitAsync(Random.Duration(TimeSpan.Zero, TimeSpan.FromSeconds(3)).TotalSeconds);
            Step next = Random.Pick(possible);
            agenda.Remove(next);
            await next.TakeAsync();
        }
        await (_stage.IsDamaged ? Task.CompletedTask : FinishAsync());
    }

    /// <summary>Stops all applications, and corrects the clocks.</summary>
    public async Task CloseAsync()
    {
        foreach (Site site in _stage.Sites)
        {
            await _stage.StopApplicationsAsync(site);
        }
        await _nodes.CorrectClocksAsync();
    }

    public void Dispose() => _copies.Dispose();

    private IEnumerable<Step> StepsOf(Feature feature) => feature switch
    {
        Feature.Wipe => [On(site => site.Cluster is not null, _nodes.WipeAsync)],
        Feature.Replace => [On(site => site.Cluster is not null, _nodes.ReplaceAsync)],
        Feature.Grow => [On(site => site.IsSingle, _nodes.GrowAsync)],
        Feature.Restore => [new(_topic.MakeCheckpointAsync), new(_topic.RestoreAsync, () => _topic.MayRestore)],
        Feature.Undelete => [new(_topic.UndeleteAsync)],
        Feature.PutBack =>
            [On(site => site.IsSingle || site.Cluster is not null, _copies.CopyAsync), new(_copies.PutBackAsync, () => _copies.MayPutBack)],
        Feature.Trim => Repeat(() => new(_topic.TrimAsync)),
        Feature.Split => Repeat(() => new(_topic.SplitAsync)),
        Feature.LateGroup => [new(_topic.AddLateGroupAsync)],
        Feature.Mirror =>
        [
            new(_mirrors.BeginAsync), .. Repeat(() => new(Random.Chance(0.3) ? _mirrors.PauseAsync : _mirrors.CatchUpAsync, () => _mirrors.Follows)),
        ],
        Feature.Promote => Repeat(() => new(_mirrors.PromoteAsync, () => _mirrors.Follows)),
        Feature.Force => [new(_mirrors.ForceAsync, () => _mirrors.Follows)],
        Feature.FailBack => Repeat(() => new(_mirrors.FailBackAsync, () => _mirrors.MayFailBack)),
        Feature.Counter => [On(_ => true, _counters.WorkAsync)],
        Feature.Schemas => [new(() => _topic.RegisterSchemaAsync(_stage.Home)), .. Repeat(() => On(_ => true, _topic.RegisterSchemaAsync))],
        Feature.WrongClock => [On(_ => true, _nodes.SetClockAsync), new(_nodes.CorrectClocksAsync)],
        Feature.Stall => Repeat(() => On(_ => true, _nodes.StallAsync)),
        Feature.Crash => Repeat(() => On(_ => true, _nodes.CrashAsync)),
        Feature.CutLink => [new(_nodes.CutLinkAsync, () => _mirrors.Follows || _counters.Count > 0)],
        Feature.Compaction => [new(_topic.CompactAsync)],
        Feature.Transactions or Feature.Classic or Feature.Queues => [],
        _ => throw new ArgumentOutOfRangeException(nameof(feature)),
    };

    private Step On(Predicate<Site> fits, Func<Site, Task> take) =>
        new(() => take(Random.Pick(_stage.Sites.FindAll(fits))), () => _stage.Sites.Exists(fits));

    private Step[] Repeat(Func<Step> make) => Random.Chance(0.5) ? [make()] : [make(), make()];

    private async Task FinishAsync()
    {
        _stage.Readers.ForEach(r => r.Reader.IsSlow = false);
        await _stage.Writer.HurryAsync(4);
        await _stage.WaitAsync(Random.NextDouble() * 2.5);
        await (_mirrors.Follows ? _mirrors.CatchUpAsync() : Task.CompletedTask);
        await _stage.Writer.StopAsync();
        await _stage.AuditAsync("At the end");
        foreach (GroupReader reader in _stage.Readers.Where(r => _mirrors.Follows || (r.Region ?? _stage.Home) == _stage.Home).Select(r => r.Reader))
        {
            await _stage.Home.UntilAsync(() =>
            {
                reader.Wake();
                return Task.FromResult(reader.Unread.FirstOrDefault() is { } record ? $"The group {reader.Group} does not get {record}." : null);
            });
        }
        await (_stage.Workers is { } workers ? _stage.Home.UntilAsync(() => workers.RedriveAsync(_stage.Home)) : Task.CompletedTask);
        _stage.RequireNoOpenSkip();
        await _counters.AuditAsync();
    }

    private sealed class Step(Func<Task> take, Func<bool>? isPossible = null)
    {
        public bool IsPossible() => isPossible?.Invoke() != false;

        public Task TakeAsync() => take();
    }
}
