using StreamHouse.Hosting.Clusters;

namespace StreamHouse.Tests.Clusters;

public sealed class RehearsalTests
{
    // Each would find the topics of the other if they shared a store.
    [Fact]
    public async Task Rehearsals_claim_their_leases_in_stores_of_their_own() =>
        (await Task.WhenAll(Rehearsal.RunAsync(Ct), Rehearsal.RunAsync(Ct))).ShouldAllBe(leases => leases.Count == 2);
}
