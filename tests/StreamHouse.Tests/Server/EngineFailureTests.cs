using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Hosting.Running;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Server;

public sealed class EngineFailureTests : IDisposable
{
    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Replaced_server_says_who_replaced_it_and_has_an_exit_code_of_its_own()
    {
        _log.EngineFailed(new SupersededException("A newer process has started.")).ExitCode.ShouldBe(ExitCode.Replaced);
        _log.All.ShouldBe(["Critical: A newer process has started."]);
    }

    [Fact]
    public void Server_whose_metadata_another_mode_uses_ends_like_one_that_could_not_start()
    {
        ClusterOccupiedException cause = new(new ClusterMembership { AgentId = "a" }.Describe(Guid.Empty, new Dictionary<string, string>()), []);

        _log.EngineFailed(cause).ExitCode.ShouldBe(ExitCode.ClusterInUse);
        _log.All.ShouldBe([$"Critical: {cause.Message}"]);
    }

    [Fact]
    public void Broken_invariant_is_a_bug_and_not_a_fault_of_the_disk()
    {
        Exception cause = Should.Throw<BrokenInvariantException>(() => Invariant.Check(false, "Offsets only grow."));

        _log.EngineFailed(cause).ExitCode.ShouldBe(ExitCode.Failure);
        _log.All.ShouldHaveSingleItem().ShouldStartWith("Critical: The server failed with an unexpected error");
    }

    [Fact]
    public void Any_other_failure_is_one_of_storage()
    {
        _log.EngineFailed(new IOException("No space left.")).ExitCode.ShouldBe(ExitCode.StorageFailed);
        _log.All.ShouldHaveSingleItem().ShouldStartWith("Critical: Storage failed.");
    }
}
