using System.Diagnostics;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using StreamHouse.Raft.Tests.Mutations;
using StreamHouse.Tests.Server;

namespace StreamHouse.Raft.Tests.Links;

/// <summary>Shows that <see cref="LinkTests"/> notice a broken rule. It compiles a second copy of the link and of those tests.</summary>
[Full]
public sealed class LinkMutationTests
{
    private const string Preamble =
        """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Threading; global using System.Threading.Tasks; global using Shouldly; global using Xunit;
        global using StreamHouse.SharedTesting;
        public static class Mutant { public static volatile int Active; }
        public sealed class FullAttribute : Attribute;
        public static class Tier { public static void RequireFull(string reason) { } }
        """;

    /// <summary>The test that must fail, the file, and the code with its replacement. See <see cref="Mutation"/>.</summary>
    private static readonly (string Test, string File, string Code, string Replacement)[] Breaks =
    [
        (nameof(LinkTests.A_slow_peer_blocks_no_sender_and_gets_everything_later), "Link", "_turn = new(«1»)", "16"),
        (nameof(LinkTests.A_blocking_read_waits_on_its_thread_until_the_link_ends), "LinkSocket", "_end = «Blocks» ?", "false"),
        (nameof(LinkTests.A_damaged_frame_ends_the_link_and_does_not_arrive), "Link", "e is IOException or AuthenticationException or InvalidOperationException", "false"),
        (nameof(LinkTests.An_impossible_length_is_refused_before_its_content), "Link", "(uint)length <= bytesMax", "length <= bytesMax"),
        (nameof(LinkTests.A_slow_peer_blocks_no_sender_and_gets_everything_later), "LinkSocket", "= (true, «false»);", "true"),
        (nameof(LinkTests.A_slow_peer_blocks_no_sender_and_gets_everything_later), "Link", "_turn.WaitAsync(«ct»)", "CancellationToken.None"),
        (nameof(LinkTests.A_cut_ends_the_link_at_both_ends), "Link", "_silentPings >= SilentPingsMax", "false"),
        (nameof(LinkTests.A_half_open_link_ends_at_both_ends), "LinkPort", "link.KeepAlive(trust.PingInterval);", ""),
        (nameof(LinkTests.Pings_keep_a_quiet_link_and_one_whose_frame_trickles_in), "Link", "_turn.CurrentCount > 0", "false"),
        (nameof(LinkTests.A_busy_reader_does_not_count_as_silence_of_the_other_end), "LinkSocket", "Socket.Available > 0", "false"),
        (nameof(LinkTests.A_server_with_another_key_gets_no_hello), "LinkTrust", "_keys.Accepts(certificate)", "true"),
        (nameof(LinkTests.A_client_without_a_certificate_reaches_no_protocol), "LinkTrust", "return false;", "return shown is null;"),
        (nameof(LinkTests.The_marks_of_a_certificate_are_worthless_in_another), "LinkKeys", "HashData(key, «data»)", "new byte[1]"),
        (nameof(LinkTests.An_accepted_certificate_does_not_replace_the_key), "LinkPort", "!trust.Keys.AcceptsProof(rest[..proofBytes])", "false"),
        (nameof(LinkTests.One_key_in_common_is_enough_and_only_the_removal_of_a_key_ends_links), "LinkTrust", "!next.Include(former)", "false"),
        (nameof(LinkTests.One_key_in_common_is_enough_and_only_the_removal_of_a_key_ends_links), "LinkKeys", "=> «others.Proof.Chunk(MarkBytes)»",
            "Proof.Chunk(MarkBytes).Append([])"),
        (nameof(LinkTests.Silent_strangers_make_room_for_a_server), "LinkPort", "_unproven.Count >= UnprovenMax", "false"),
        (nameof(LinkTests.Clear_text_gets_no_answer), "LinkPort", "first != TlsHandshake", "false"),
        (nameof(LinkTests.Only_a_closed_port_proves_the_end_of_a_process), "LinkDialer", "failure?.Fault == LinkFault.PortClosed", "true"),
        (nameof(LinkTests.An_attempt_at_a_frozen_process_ends_in_time), "LinkDialer", "ct.Register(socket.Break)", "default(CancellationTokenRegistration)"),
    ];

    private static readonly Lazy<Assembly> Copy = new(Compile);

    public static TheoryData<int, string> Rows => [.. Breaks.Select((rule, index) => (index + 1, rule.Test))];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Test_catches(int number, string test)
    {
        Assembly copy = Copy.Value;
        long began = Stopwatch.GetTimestamp();
        await RunAsync(copy, mutation: 0, test).WaitAsync(Eventually.Limit);

        // Some broken rules make a test wait for ever, or until the port ends a handshake after 10 s.
        var patience = TimeSpan.FromSeconds(Math.Min(8, 1 + (2 * Stopwatch.GetElapsedTime(began).TotalSeconds)));

        (await Record.ExceptionAsync(() => RunAsync(copy, number, test).WaitAsync(patience))).ShouldNotBeNull();
    }

    private static Task RunAsync(Assembly copy, int mutation, string test)
    {
        copy.GetType("Mutant")!.GetField("Active")!.SetValue(null, mutation);
        Type tests = copy.GetType(typeof(LinkTests).FullName!)!;
        return Task.Run(() => (Task)tests.GetMethod(test)!.Invoke(Activator.CreateInstance(tests), null)!);
    }

    private static Assembly Compile()
    {
        var sources = ((string[])["src/StreamHouse.Raft.Hosting/Links", "tests/StreamHouse.Raft.Tests/Links"])
            .SelectMany(folder => Directory.GetFiles(Repository.PathOf(folder), "*.cs"))
            .Concat([Repository.PathOf("tests/Shared/TcpProxy.cs"), Repository.PathOf("tests/Shared/RealTime.cs")])
            .ToDictionary(file => Path.GetFileNameWithoutExtension(file), File.ReadAllText);
        sources[nameof(LinkMutationTests)] = Preamble;
        foreach ((int index, (_, string file, string code, string replacement)) in Breaks.Index())
        {
            sources[file] = MutatedCore.Mutate(sources[file], code, replacement, index + 1);
        }
        IEnumerable<string> libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "Microsoft" or "Shouldly" or "xunit" or "netstandard");
        var compilation = CSharpCompilation.Create(
            "MutatedLinks", sources.Select(source => CSharpSyntaxTree.ParseText(source.Value, path: source.Key)),
            libraries.Select(path => MetadataReference.CreateFromFile(path)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Annotations, concurrentBuild: false));
        using MemoryStream image = new();
        compilation.Emit(image).Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error).ShouldBeEmpty();
        return Assembly.Load(image.ToArray());
    }
}
