using System.Buffers;
using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class TransportTests
{
    private static readonly Message Append = new()
    {
        Kind = MessageKind.Append, Term = 5, Index = 7, LogTerm = 4, Commit = 6, Hint = 2, Sequence = 3,
        Entries = new[] { Entry.Create(8, 5, EntryKind.Command, "hi"u8.ToArray()), Entry.Create(9, 5, EntryKind.Empty, default) },
    };

    private static readonly Message Image = new()
    {
        Kind = MessageKind.Snapshot, Term = 5, Snapshot = Snapshot.Create(9, 4, new([new(1, 1)], [new(2, 1)]), "state"u8.ToArray()),
    };

    [Fact]
    public void Messages_have_the_documented_bytes_and_arrive_unchanged()
    {
        byte[] frame = Encode(Append);
        Convert.ToHexString(frame, 0, 71).ShouldBe(
            "03" + "0100000000000000" + "07" + "0500000000000000" + "0700000000000000" + "0400000000000000" + "0600000000000000"
            + "0200000000000000" + "0300000000000000" + "02000000" + "0500000000000000" + "00");

        Message append = Decode(frame);
        (append with { Entries = default }).ShouldBe(Append with { Entries = default });
        append.Entries.ToArray().Select(e => (e.Checksum, e.IsIntact)).ShouldBe(Append.Entries.ToArray().Select(e => (e.Checksum, true)));
        Snapshot snapshot = Decode(Encode(Image)).Snapshot!;
        (snapshot.Checksum, snapshot.IsIntact).ShouldBe((Image.Snapshot!.Checksum, true));
    }

    [Fact]
    public void A_greeting_has_the_documented_bytes() =>
        Convert.ToHexString(IncomingLinks.Encode(new("test", new(2), new(1), Guid.AllBitsSet), Lane.Bulk))
            .ShouldBe("01" + "02000000" + "01000000" + new string('F', 32) + "74657374");

    [Fact]
    public void Damaged_frames_never_crash_the_reader_or_make_it_allocate_much()
    {
        foreach (byte[] frame in new[] { Encode(Append), Encode(Image) })
        {
            for (int at = 0; at < frame.Length; at++)
            {
                Should.Throw<InvalidDataException>(() => Decode(frame[..at]));
                foreach (byte value in new byte[] { 0x7F, 0xFF })
                {
                    byte[] damaged = [.. frame[..at], value, .. frame[(at + 1)..]];
                    Allocations.Of(() => Record.Exception(() => Decode(damaged))?.ShouldBeOfType<InvalidDataException>()).ShouldBeLessThan(100_000);
                }
            }
        }
    }

    [Fact]
    public async Task Strangers_and_hostile_frames_are_refused_and_the_node_keeps_working()
    {
        await using TestCluster cluster = new() { Size = 1, Configure = o => o with { SnapshotBytesMax = 1000, EntryBytesMax = 1000 } };
        TestNode node = await cluster.StartAsync(1);
        await cluster.WriteAsync("first");
        node.Host.AddPeer(new(2), cluster.AddressOf(2));
        Greeting peer = new("test", new(2), new(1), Guid.NewGuid());
        IPEndPoint address = cluster.AddressOf(1);

        (await SendAsync(address, null, []))!.ShouldContain("no greeting");
        (await SendAsync(address, peer with { Cluster = "other" }, []))!.ShouldContain("of cluster 'test'");
        (await SendAsync(address, peer with { To = new(3) }, []))!.ShouldContain("belongs to node 1");
        (await SendAsync(address, peer with { From = new(3) }, []))!.ShouldContain("does not know node 3");
        (await SendAsync(address, peer, [9]))!.ShouldContain("unknown item");
        (await SendAsync(address, peer, [1, 1, 255, 255, 255, 127]))!.ShouldContain("impossible interval");
        (await SendAsync(address, peer, [], length: 11 << 20))!.ShouldContain("too large");
        (await SendAsync(address, peer with { Disk = Guid.NewGuid() }, []))!.ShouldContain("another log");
        Entry forged = Entry.Create(3, 9, EntryKind.Command, "intact"u8.ToArray()) with { Data = "forged"u8.ToArray() };
        Message damaged = new() { Kind = MessageKind.Append, Term = 9, Index = 2, LogTerm = 1, Commit = 3, Entries = new[] { forged } };
        (await SendAsync(address, peer, [.. Encode(Append, group: 77), .. Encode(damaged), 9]))!.ShouldContain("unknown item");

        await cluster.WriteAsync("second");
        node.Commands.ShouldBe(["first", "second"]);
    }

    [Theory]
    [InlineData(MessageKind.Heartbeat, "old copy")]
    [InlineData(MessageKind.Append, "contradicts this node's log")]
    public async Task Node_stops_when_its_leader_knows_of_other_entries(MessageKind kind, string reason)
    {
        await using TestCluster cluster = new() { Size = 1 };
        TestNode node = await cluster.StartAsync(1);
        node.Host.AddPeer(new(2), cluster.AddressOf(2));
        await cluster.WriteAsync("committed");
        byte[] frame = Encode(new() { Kind = kind, Term = 9, Index = kind == MessageKind.Append ? 1 : 50, LogTerm = 9 });

        await SendAsync(cluster.AddressOf(1), new("test", new(2), new(1), Guid.NewGuid()), frame);

        (await TestCluster.FailureOf(node.Host.Completion)).Message.ShouldContain(reason);
    }

    [Fact, Full]
    public async Task Node_of_another_cluster_learns_why_it_is_refused()
    {
        await using TestCluster cluster = new() { Size = 2, Configure = o => o with { ClusterId = $"cluster-{o.Node}" } };
        await cluster.StartAsync(1);
        await cluster.StartAsync(2);

        await Eventually.TrueAsync(() => cluster[1].Host.Peers.Single().Refusal is not null, "node 2 refuses node 1");

        cluster[1].Host.Peers.Single().Refusal!.ShouldContain("cluster 'cluster-2'");
        cluster[1].Host.IsAdmitted.ShouldBeFalse();
    }

    [Fact, Full]
    public async Task Queue_to_a_peer_is_bounded()
    {
        await using TestCluster cluster = new() { Size = 1 };
        (await cluster.StartAsync(1)).Host.AddPeer(new(2), cluster.AddressOf(2));
        await using PeerLink link =
            new(cluster.AddressOf(1), Lane.Control, new("test", new(2), new(1), Guid.NewGuid()), new NoEvents(), new(LinkTrust.Everybody));
        OutgoingMessage large = new(1, Append with { Entries = new[] { Entry.Create(8, 5, EntryKind.Command, new byte[1 << 20]) } });
        link.TrySend(large).ShouldBeFalse();
        link.Start();
        await Eventually.TrueAsync(() => link.IsOpen, "the stream is accepted");

        Enumerable.Range(0, 20).Count(_ => link.TrySend(large)).ShouldBe(LinkQueue.BytesMax >> 20);
    }

    [Fact, Full]
    public async Task Follower_with_a_slow_disk_drops_entries_until_its_log_has_caught_up()
    {
        await using TestCluster cluster = new() { Size = 1, Configure = o => o with { EntryBytesMax = 2000, PendingBytesMax = 2500 } };
        TestNode node = await cluster.StartAsync(1);
        node.Host.AddPeer(new(2), cluster.AddressOf(2));
        RaftGroup follower = node.Host.AddGroup(2, [], new Journal());
        Greeting leader = new("test", new(2), new(1), Guid.NewGuid());
        await AppendAsync(1);
        await cluster.WriteAsync("a write after the first entry");

        node.Log.Hang();
        await AppendAsync(2);
        await Eventually.TrueAsync(() => node.Log.IsHanging, "the log hangs");
        for (int index = 3; index <= 9; index++)
        {
            await AppendAsync(index);
        }

        // The hanging write has entry 2. Entries 3 to 5 fill the queue of 5000 bytes.
        node.Log.Resume();
        (await AppliedAsync()).ShouldBe(5);
        await AppendAsync(6);
        (await AppliedAsync()).ShouldBe(6);

        async Task AppendAsync(int index)
        {
            Message append = new()
            {
                Kind = MessageKind.Append, Term = 1, Index = index - 1, LogTerm = Math.Min(index - 1, 1), Commit = index,
                Entries = new[] { Entry.Create(index, 1, EntryKind.Command, new byte[2000]) },
            };
            await SendAsync(cluster.AddressOf(1), leader, [.. Encode(append, group: 2), 9]);
            await FinishRoundAsync();
        }

        async Task<long> AppliedAsync()
        {
            await cluster.WriteAsync("a write after the entries");
            return (await FinishRoundAsync()).AppliedIndex;
        }

        // The second status comes from a later round of the worker than all earlier work.
        async Task<GroupStatus> FinishRoundAsync()
        {
            await follower.GetStatusAsync(CancellationToken.None);
            return await follower.GetStatusAsync(CancellationToken.None);
        }
    }

    [Fact]
    public async Task Link_reports_an_unexpected_exception_instead_of_ending_silently()
    {
        NoEvents events = new();
        await using PeerLink link = new(FreePorts.Take(), Lane.Control, new("test", new(2), new(1), Guid.NewGuid()), events, new(LinkTrust.Everybody));

        link.Start();

        (await events.Failure.Task.WaitAsync(Eventually.Limit)).Message.ShouldContain("The port is closed.");
    }

    private static byte[] Encode(Message message, long group = 1)
    {
        ArrayBufferWriter<byte> frame = new();
        new OutgoingMessage(group, message).WriteTo(frame);
        return frame.WrittenSpan.ToArray();
    }

    private static Message Decode(byte[] frame)
    {
        FrameReader reader = new(frame);
        reader.ReadKind();
        reader.ReadNumber();
        return reader.ReadMessage();
    }

    /// <summary>Returns why the node refuses the greeting or the frame. Null if it only ends the link.</summary>
    private static async Task<string?> SendAsync(IPEndPoint address, Greeting? greeting, byte[] frame, int? length = null)
    {
        byte[] hello = greeting is null ? [] : IncomingLinks.Encode(greeting, Lane.Control);
        (Link? link, LinkFailure? failure) = await LinkTrust.Everybody.OpenAsync(new(address, LinkService.Raft, hello, Eventually.Limit), default);
        using (link)
        {
            await (link?.SendAsync(BitConverter.GetBytes(length ?? frame.Length), [frame]) ?? default);
            return (failure ?? await link!.ReadAnswerAsync().WaitAsync(Eventually.Limit))?.Reason;
        }
    }

    private sealed class NoEvents : ITransportEvents
    {
        public TaskCompletionSource<Exception> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<Refusal?> OnGreetingAsync(Greeting greeting) => throw new NotSupportedException();

        public bool OnFrame(NodeId from, ReadOnlySpan<byte> frame) => throw new NotSupportedException();

        public void OnAccepted(NodeId peer) => peer.Value.ShouldBe(1);

        public void OnRefused(NodeId peer, Refusal refusal) => Assert.Fail(refusal.Reason);

        public void OnPortClosed(NodeId peer) => Assert.Fail("The port is closed.");

        public void OnFailed(Exception failure) => Failure.SetResult(failure);
    }
}
