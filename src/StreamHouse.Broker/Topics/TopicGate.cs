using StreamHouse.Broker.Async;

namespace StreamHouse.Broker.Topics;

/// <summary>Lets one change of the served topics run at a time: that of a client, or one that this process has read from its cluster.</summary>
internal sealed class TopicGate
{
    private readonly AsyncGate _oneAtATime = new(1);

    /// <summary>Waits until no other change runs. The caller must then call <see cref="Leave"/>.</summary>
    public Task EnterAsync() => _oneAtATime.EnterAsync();

    public void Leave() => _oneAtATime.Leave();

    /// <summary>Runs a change while no other change runs.</summary>
    public async Task ExclusivelyAsync(Func<Task> change)
    {
        await EnterAsync();
        try
        {
            await change();
        }
        finally
        {
            Leave();
        }
    }
}
