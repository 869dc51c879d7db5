using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Actors;

/// <summary>
/// Reads the committed records of a partition in small pieces, and sometimes goes back. It also plays a coordinator whose requests were delayed:
/// it writes markers again that it has read.
/// </summary>
internal sealed class CommittedReaderActor(SimWorld world, TransactionModel model, string name, TopicPartition partition) : Actor(world, name)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    public ReadConsistency Consistency { get; init; }

    protected override async Task RunAsync()
    {
        long position = 0;
        while (!Finishing)
        {
            try
            {
                (long offset, int bytesMax) = (position, Random.Between(1, 2000));
                Fetched fetched = await Link.Connection.CallAsync(
                    b => Requests.FetchAsync(b, partition, offset, bytesMax, Wait, -1, Consistency, asFollower: true, IsolationLevel.ReadCommitted), CallTimeout);
                if (fetched.Error != BrokerErrorCode.None)
                {
                    await Link.AfterFailureAsync();
                    continue;
                }
                Link.Succeeded();
                CommittedRecords read = CommittedRecords.Of(fetched, offset);
                model.Read(Name, partition, offset, read.NextOffset, read.Records);
                position = Random.Chance(0.02) ? Random.Next((int)read.NextOffset + 1) : read.NextOffset;
                if (read.Markers is [var marker, ..] && Random.Chance(0.1))
                {
                    await PauseAsync(TimeSpan.Zero, Wait);
                    await Link.Connection.CallAsync(
                        async b =>
                        {
                            await b.Partitions.WriteMarkerAsync(partition, marker, CancellationToken.None);
                            return true;
                        },
                        CallTimeout);
                }
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                await Link.AfterFailureAsync();
            }
        }
    }
}
