namespace StreamHouse.Raft.Tests.Mutations;

/// <summary>Shows that the simulation and the transcripts notice a broken rule.</summary>
[Full]
public sealed class MutationTests(MutatedCore core, ITestOutputHelper output) : IClassFixture<MutatedCore>
{
    public static TheoryData<string> ForSeeds => [.. Mutation.All.Where(m => m.SeedsMax > 0).Select(m => m.Name)];

    public static TheoryData<string> ForTranscripts => [.. Mutation.All.Where(m => m.Transcript is not null).Select(m => m.Name)];

    [Theory]
    [MemberData(nameof(ForSeeds))]
    public void Simulation_catches(string name)
    {
        Mutation mutation = Mutation.All.Single(m => m.Name == name);

        // The known seed saves the search. After a change of the core or the simulation, another seed may be the one.
        (int seed, string? failure) = Enumerable.Range(1, mutation.SeedsMax).Prepend(Math.Min(mutation.KnownSeed, mutation.SeedsMax))
            .Select(s => (Seed: s, Failure: core.RunSeed(mutation, s))).FirstOrDefault(run => run.Failure is not null);

        failure.ShouldNotBeNull($"None of {mutation.SeedsMax} seeds notices the mutation.");
        core.RunSeed(null, seed).ShouldBeNull("The seed also fails without the mutation.");
        output.WriteLine(failure.Split('\n')[0]);
    }

    [Theory]
    [MemberData(nameof(ForTranscripts))]
    public void Transcript_catches(string name)
    {
        Mutation mutation = Mutation.All.Single(m => m.Name == name);

        core.Play(null, mutation.Transcript!).ShouldBeNull();
        core.Play(mutation, mutation.Transcript!).ShouldNotBeNull();
    }
}
