using Mono.Cecil;
using StreamHouse.Races.Rewriting;
using StreamHouse.Races.Workloads;

namespace StreamHouse.Races;

/// <summary>Runs real threads through a product whose windows are widened and whose pools check.</summary>
public sealed class RaceTests(WidenedProduct product, ITestOutputHelper output) : IClassFixture<WidenedProduct>
{
    private const int SecondsToFind = 60;

    // A lost wake-up shows only after a long wait, so the short round leaves those races out.
    public static TheoryData<string> Planted =>
        Tier.IsLong ? [.. PlantedRace.All.Keys] : [PlantedRace.ResponseSentTwice, PlantedRace.BufferReturnedTwice, PlantedRace.BufferRetainedLate];

    [Theory]
    [InlineData(Workload.Kafka)]
    [InlineData(Workload.Grpc)]
    [InlineData(Workload.NodeLog)]
    [InlineData(Workload.RaftHost)]
    [InlineData(Workload.Client)]
    [InlineData(Workload.Quorum)]
    [InlineData(Workload.Link)]
    [InlineData(Workload.Regions)]
    [InlineData(Workload.DiskCache)]
    [InlineData(Workload.Splits)]
    [InlineData(Workload.Registry)]
    [InlineData(Workload.Queues)]
    [InlineData(Workload.Shares)]
    [InlineData(Workload.Unpacking)]
    public async Task Workload_finds_no_race(Workload workload)
    {
        for (int round = 0; round < (Tier.IsLong ? 4 : 1); round++)
        {
            (await RunAsync(race: null, workload, seconds: Tier.IsLong ? 30 : 3)).Failure.ShouldBeNull();
        }
    }

    [Theory]
    [MemberData(nameof(Planted))]
    public async Task Planted_race_is_found_within_a_minute(string name)
    {
        PlantedRace race = PlantedRace.All[name];

        WorkloadRun run = await RunAsync(race, race.Workload, SecondsToFind);

        run.FailedAfter.ShouldNotBeNull().ShouldBeLessThan(TimeSpan.FromSeconds(SecondsToFind));
        run.Output.ShouldNotContain(nameof(InvalidProgramException));
    }

    [Fact]
    public async Task Writer_that_has_given_up_its_role_does_not_send_the_response_of_the_next_writer()
    {
        (await RunAsync(race: null, Workload.WriterChange, seconds: 0)).Failure.ShouldBeNull();
        if (Tier.IsLong)
        {
            WorkloadRun broken = await RunAsync(PlantedRace.All[PlantedRace.ResponseSentTwice], Workload.WriterChange, seconds: 0);
            broken.Failure.ShouldNotBeNull().ShouldContain("Request 3 got the response to 2");
        }
    }

    [Fact]
    public void Every_race_can_still_be_planted()
    {
        foreach ((string name, PlantedRace race) in PlantedRace.All)
        {
            using ModuleDefinition module = product.Read(race.Assembly);
            Should.NotThrow(() => race.PlantIn(module), $"{race.Method} has changed. Adapt the race \"{name}\".");
        }
    }

    [Fact]
    public void Every_listed_pool_is_checked() => Widener.PooledTypes.Except(product.PoolsFound).ShouldBeEmpty();

    private async Task<WorkloadRun> RunAsync(PlantedRace? race, Workload workload, int seconds)
    {
        WorkloadRun run = await WorkloadRun.OfAsync(product.ProgramWith(race), workload, seconds);
        output.WriteLine(run.Failure is null ? run.Output : $"Failed after {run.FailedAfter?.TotalSeconds:F1} s of load.\n{run.Output}");
        return run;
    }
}
