using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A unified server with what the servers of a test fleet lack: a certificate, and a disk of 256 MiB that only it uses.</summary>
internal sealed class LoneServer : IAsyncDisposable
{
    public string Disk { get; } = Directory.CreateTempSubdirectory("streamhouse-disk-").FullName;

    public ServerProcess? Process { get; private set; }

    /// <summary>Starts the server, and returns its HTTP address.</summary>
    public async Task<Uri> StartAsync(params string[] settings)
    {
        await Tool.OutputAsync("mount", ["-t", "tmpfs", "-o", "size=256m", "tmpfs", Disk]);
        (string certificate, string key) = IssueCertificate(days: 90);
        string[] all = [$"Kafka:TlsCertificatePath={certificate}", $"Kafka:TlsKeyPath={key}", "NodeLog:FileBytes=4194304", .. settings];
        Process = await TestSite.Busy.In(Path.Combine(Disk, "data")).With(all).StartProcessAsync();
        return Process.Http;
    }

    /// <summary>Writes or replaces the server's certificate.</summary>
    public (string Certificate, string Key) IssueCertificate(int days)
    {
        using TestAuthority authority = new(Disk, "authority");
        return authority.Issue("server", validUntil: TimeSpan.FromDays(days));
    }

    public async ValueTask DisposeAsync()
    {
        await (Process?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Tool.RunAsync("umount", ["--lazy", Disk], "");
        Directory.Delete(Disk, recursive: true);
    }
}
