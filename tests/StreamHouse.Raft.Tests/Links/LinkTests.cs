using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.Raft.Hosting.Links;
using static StreamHouse.Raft.Tests.Links.LinkRig;

namespace StreamHouse.Raft.Tests.Links;

/// <summary>The rules of a link, with real sockets and threads. <see cref="LinkMutationTests"/> breaks each of them.</summary>
[SuppressMessage("Usage", "xUnit1069", Justification = "The limit only guards against a hang, and reads of a link take no token.")]
public sealed class LinkTests
{
    private const int Limit = 120_000;

    private static readonly byte[] Old = [1];
    private static readonly byte[] New = [2];

    [Fact(Timeout = Limit)]
    public async Task Frames_of_many_threads_arrive_whole_and_in_order()
    {
        int[] sizes = [2, 70, 16_380, 16_381, 300_000, 3 << 20];
        using LinkRig rig = new();
        (Link near, Link far) = await rig.OpenAsync();
        far.Blocks = true;

        var sending = Task.WhenAll(Enumerable.Range(0, 4).Select(thread => Task.Run(async () =>
        {
            foreach (int size in sizes)
            {
                byte[] frame = FrameOf([.. Enumerable.Repeat((byte)thread, size)]);
                await near.SendAsync(frame.AsMemory(..5), [frame.AsMemory(5..)]);
            }
        })));

        await OwnThread.RunAsync("test", async () =>
        {
            int[] counts = new int[4];
            for (int i = 0; i < 4 * sizes.Length; i++)
            {
                byte[] frame = await ReadAsync(far);
                (frame.Length, frame.AsSpan().ContainsAnyExcept(frame[0])).ShouldBe((sizes[counts[frame[0]]++], false));
            }
            return true;
        });
        await sending;
    }

    [Fact(Timeout = Limit)]
    public async Task The_network_sees_neither_frames_nor_proofs()
    {
        using LinkRig rig = new();
        ConcurrentQueue<byte[]> sent = [];
        using TcpProxy network = new(rig.Address);
        network.OpenTap = () => (direction, bytes) => sent.Enqueue(direction == LinkDirections.ToServer ? bytes.ToArray() : []);
        (Link near, Link far) = await rig.OpenAsync(via: network.Address);

        await near.SendNoteAsync("a record"u8.ToArray());

        (await ReadAsync(far)).ShouldBe("a record"u8.ToArray());
        byte[] heard = [.. sent.SelectMany(part => part)];
        (heard.AsSpan().IndexOf("a record"u8), heard.AsSpan().IndexOf(Patient.Keys.Proof)).ShouldBe((-1, -1));
    }

    [Fact(Timeout = Limit)]
    public async Task A_damaged_frame_ends_the_link_and_does_not_arrive()
    {
        using LinkRig rig = new();
        bool damages = false;
        using TcpProxy network = new(rig.Address) { PassesEnds = false };
        network.OpenTap = () => (direction, bytes) => bytes[^1] ^= (byte)(damages && direction == LinkDirections.ToServer ? 1 : 0);
        (Link near, Link far) = await rig.OpenAsync(via: network.Address);
        damages = true;

        await near.SendNoteAsync([1, 2, 3]);

        (await ReadAsync(far)).ShouldBeEmpty();
    }

    [Fact(Timeout = Limit)]
    public async Task An_impossible_length_is_refused_before_its_content()
    {
        using LinkRig rig = new();
        (Link near, Link far) = await rig.OpenAsync();

        await near.SendAsync(BitConverter.GetBytes(101), [BitConverter.GetBytes(-1), BitConverter.GetBytes(100)]);

        await Should.ThrowAsync<InvalidDataException>(far.ReadLengthAsync(100).AsTask());
        await Should.ThrowAsync<InvalidDataException>(far.ReadLengthAsync(100).AsTask());
        (await far.ReadLengthAsync(100)).ShouldBe(100);
    }

    [Fact(Timeout = Limit)]
    public async Task A_slow_peer_blocks_no_sender_and_gets_everything_later()
    {
        using LinkRig rig = new();
        (Link near, Link far) = await rig.OpenAsync();
        byte[] large = RandomNumberGenerator.GetBytes(48 << 20);
        using CancellationTokenSource giveUp = new();

        Task first = near.SendAsync(BitConverter.GetBytes(large.Length), [large]).AsTask();
        Task abandoned = near.SendAsync(FrameOf([1]), [], giveUp.Token).AsTask();
        Task last = near.SendAsync(FrameOf([2]), []).AsTask();
        await giveUp.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(abandoned);
        first.IsCompleted.ShouldBeFalse();
        (await ReadAsync(far)).AsSpan().SequenceEqual(large).ShouldBeTrue();
        (await ReadAsync(far)).ShouldBe([2]);
        await Task.WhenAll(first, last);
    }

    [Fact(Timeout = Limit), Full]
    public async Task A_cut_ends_the_link_at_both_ends()
    {
        using LinkRig rig = new(Hasty());
        using TcpProxy network = new(rig.Address) { PassesEnds = false };
        (Link near, Link far) = await rig.OpenAsync(Hasty(), network.Address);

        network.Hold();

        (await Task.WhenAll(ReadAsync(near), ReadAsync(far))).ShouldAllBe(frame => frame.Length == 0);
    }

    [Fact(Timeout = Limit), Full]
    public async Task A_blocking_read_waits_on_its_thread_until_the_link_ends()
    {
        using LinkRig rig = new(Hasty());
        (_, Link far) = await rig.OpenAsync(Patient);
        far.Blocks = true;

        bool hasWaited = await OwnThread.RunAsync("test", () => Task.FromResult(ReadAsync(far).IsCompleted));

        hasWaited.ShouldBeTrue();
    }

    [Fact(Timeout = Limit), Full]
    public async Task A_half_open_link_ends_at_both_ends()
    {
        using LinkRig rig = new(Hasty());
        using TcpProxy network = new(rig.Address) { PassesEnds = false };
        (Link near, Link far) = await rig.OpenAsync(Hasty(), network.Address);

        network.Hold(LinkDirections.ToServer);

        (await Task.WhenAll(ReadAsync(near), ReadAsync(far))).ShouldAllBe(frame => frame.Length == 0);
    }

    [Fact(Timeout = Limit), Full]
    public async Task Pings_keep_a_quiet_link_and_one_whose_frame_trickles_in()
    {
        using LinkRig rig = new(Hasty());
        (Link near, Link far) = await rig.OpenAsync(Hasty());
        (Task<byte[]> request, Task<byte[]> answer) = (ReadAsync(far), ReadAsync(near));

        // Within a frame, the bytes of a ping are content.
        await near.SendAsync(BitConverter.GetBytes(2 * Link.SilentPingsMax * Link.LengthBytes), []);

        (await request).Length.ShouldBe(2 * Link.SilentPingsMax * Link.LengthBytes);
        answer.IsCompleted.ShouldBeFalse();
    }

    [Fact(Timeout = Limit), Full]
    public async Task A_busy_reader_does_not_count_as_silence_of_the_other_end()
    {
        using LinkRig rig = new(Hasty());
        (Link near, Link far) = await rig.OpenAsync(Hasty());
        (int pings, TaskCompletionSource overdue) = (0, new(TaskCreationOptions.RunContinuationsAsynchronously));
        far.OnPing = () => _ = ++pings > Link.SilentPingsMax + 1 && overdue.TrySetResult();

        await overdue.Task;

        await near.SendNoteAsync([7]);
        (await ReadAsync(far)).ShouldBe([7]);
    }

    [Fact(Timeout = Limit)]
    public async Task A_server_with_another_key_gets_no_hello()
    {
        // Only the impostor's certificate is wrong, so it would accept a hello.
        using LinkRig rig = new(new Gullible(new(Old)) { Certificate = new LinkKeys(New).Certificate });

        (await rig.TryOpenAsync(new(new(Old)))).ShouldBe((null, LinkTrust.OtherSecret));
    }

    [Fact(Timeout = Limit)]
    public Task A_client_with_another_key_reaches_no_protocol() => ShouldRefuseAsync(new LinkKeys(New).Certificate);

    [Fact(Timeout = Limit)]
    public Task A_client_without_a_certificate_reaches_no_protocol() => ShouldRefuseAsync(null);

    [Fact(Timeout = Limit)]
    public Task The_marks_of_a_certificate_are_worthless_in_another()
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest forged = new("CN=StreamHouse server", pair, HashAlgorithmName.SHA256);
        forged.CertificateExtensions.Add(new LinkKeys(Old).Certificate.TargetCertificate.Extensions.Single());
        X509Certificate2 certificate = forged.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));

        return ShouldRefuseAsync(SslStreamCertificateContext.Create(certificate, null, offline: true));
    }

    [Fact(Timeout = Limit)]
    public async Task An_accepted_certificate_does_not_replace_the_key()
    {
        using LinkRig rig = new(new Gullible(new(New)));

        (await rig.TryOpenAsync(new Gullible(new(Old)))).ShouldBe((null, LinkTrust.OtherSecret));
    }

    [Fact(Timeout = Limit)]
    public async Task One_key_in_common_is_enough_and_only_the_removal_of_a_key_ends_links()
    {
        LinkTrust server = new(new(Old)) { PingInterval = Patient.PingInterval };
        LinkTrust client = new(new(Old, New)) { PingInterval = Patient.PingInterval };
        using LinkRig rig = new(server);
        (Link near, Link far) = await rig.OpenAsync(client);

        server.Replace(new(Old, New));
        await near.SendNoteAsync([7]);
        (await ReadAsync(far)).ShouldBe([7]);
        server.Replace(new(New));

        (await ReadAsync(near)).ShouldBeEmpty();
        (await rig.TryOpenAsync(new(new(Old)))).Failure.ShouldBe(LinkTrust.OtherSecret);
        (_, far) = await rig.OpenAsync(client);
        client.Replace(new(New));
        (await ReadAsync(far)).ShouldBeEmpty();
    }

    [Fact(Timeout = Limit)]
    public async Task Silent_strangers_make_room_for_a_server()
    {
        using LinkRig rig = new();
        List<TcpClient> strangers = [.. Enumerable.Range(0, LinkPort.UnprovenMax).Select(_ => new TcpClient("127.0.0.1", rig.Address.Port))];

        await rig.OpenAsync();

        (await strangers[0].GetStream().ReadAsync(new byte[1])).ShouldBe(0);
        strangers.ForEach(stranger => stranger.Dispose());
    }

    [Fact(Timeout = Limit)]
    public async Task Clear_text_gets_no_answer()
    {
        Gullible server = new(new(Old));
        using LinkRig rig = new(server);
        using TcpClient stranger = new("127.0.0.1", rig.Address.Port);

        await stranger.GetStream().WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());

        (await stranger.GetStream().ReadAsync(new byte[1])).ShouldBe(0);
        server.Refusals.ShouldHaveSingleItem().Reason.ShouldContain("speaks no TLS");
    }

    [Fact(Timeout = Limit)]
    public async Task Only_a_closed_port_proves_the_end_of_a_process()
    {
        using Socket reserved = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using LinkRig rig = new();

        (await rig.TryOpenAsync(Patient, service: LinkService.Watch)).Failure!.Fault.ShouldBe(LinkFault.NotServed);
        (await LinkDialer.IsPortClosedAsync(rig.Address, CancellationToken.None)).ShouldBeFalse();
        (await rig.TryOpenAsync(Patient, reserved.LocalEndPoint)).Failure!.Fault.ShouldBe(LinkFault.PortClosed);
    }

    [Fact(Timeout = Limit)]
    public async Task An_attempt_at_a_frozen_process_ends_in_time()
    {
        using TcpListener frozen = new(IPAddress.Loopback, 0);
        frozen.Start();
        LinkTarget target = new(frozen.LocalEndpoint, Service, [], TimeSpan.FromMilliseconds(100));

        (await Patient.OpenAsync(target, CancellationToken.None)).Failure!.Fault.ShouldBe(LinkFault.Unreachable);
        (await OwnThread.RunAsync("test", () => Patient.OpenAsync(target with { Blocks = true }, CancellationToken.None)))
            .Failure!.Fault.ShouldBe(LinkFault.Unreachable);
    }

    private static LinkTrust Hasty() => new(Patient.Keys) { PingInterval = TimeSpan.FromMilliseconds(250) };

    private static async Task ShouldRefuseAsync(SslStreamCertificateContext? certificate)
    {
        bool isServed = false;
        using LinkRig rig = new(new(new(Old)), port => port.Protocols.Add(SslApplicationProtocol.Http2, _ => Task.FromResult(isServed = true)));
        Gullible stranger = new(new(Old)) { Certificate = certificate };

        (LinkTls? tls, _) = await stranger.ConnectAsync(rig.Address, [SslApplicationProtocol.Http2], blocks: false, CancellationToken.None);

        using Link? link = tls is null ? null : new(tls);
        await (link is null ? Task.CompletedTask : ReadAsync(link));
        isServed.ShouldBeFalse();
    }

    /// <summary>Accepts every certificate.</summary>
    private sealed class Gullible(LinkKeys keys) : LinkTrust(keys)
    {
        public SslStreamCertificateContext? Certificate { get; init; } = keys.Certificate;

        public ConcurrentQueue<LinkFailure> Refusals { get; } = [];

        public override SslServerAuthenticationOptions ForServer(Action<LinkFailure> onRefused) => new() { ServerCertificateContext = Certificate };

        public override SslClientAuthenticationOptions ForClient(string host, Action<LinkFailure> onRefused) => new()
        {
            TargetHost = "",
            ClientCertificateContext = Certificate,
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        };

        public override void NoteRefusal(IPEndPoint remote, LinkFailure failure) => Refusals.Enqueue(failure);
    }
}
