using System.Data.Common;
using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>A URL means what it means to <c>psql</c>. Both connect to the same server, which has TLS.</summary>
[Full]
public sealed class DatabaseUrlTests(DatabaseUrlTests.Server server) : IClassFixture<DatabaseUrlTests.Server>
{
    private const string Refused = "refused";
    private const string Describe =
        """
        SELECT concat_ws(' ', session_user, current_database(), coalesce(version, 'plain'), client_dn, nullif(current_setting('work_mem'), '4MB'),
                         nullif(nullif(current_setting('application_name'), 'psql'), 'streamhouse'))
          FROM pg_stat_ssl WHERE pid = pg_backend_pid()
        """;

    // The psql on Debian's path is a Perl script, which starts much more slowly.
    private static string Psql => Directory.GetDirectories("/usr/lib/postgresql").Select(version => $"{version}/bin/psql").Where(File.Exists).Max()!;

    // The user "secure" needs TLS, "holder" a certificate, and "guarded" a password. The certificate names 127.0.0.1, not localhost.
    [Theory]
    [InlineData("", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=disable", "streamhouse postgres plain")]
    [InlineData("sslmode=disable&user=secure", Refused)]
    [InlineData("sslmode=allow", "streamhouse postgres plain")]
    [InlineData("sslmode=allow&user=secure", "secure postgres TLSv1.3")]
    [InlineData("sslmode=allow&user=secure&sslrootcert={dir}/right.pem", "secure postgres TLSv1.3")]
    [InlineData("sslmode=allow&user=secure&sslrootcert={dir}/wrong.pem", Refused)]
    [InlineData("sslmode=prefer&sslrootcert={dir}/right.pem", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=prefer&sslrootcert={dir}/wrong.pem", "streamhouse postgres plain")]
    [InlineData("sslmode=prefer&user=secure&sslrootcert={dir}/wrong.pem", Refused)]
    [InlineData("sslmode=require", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=require&sslrootcert={dir}/right.pem&host=localhost", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=require&sslrootcert={dir}/wrong.pem", Refused)]
    [InlineData("sslmode=require&sslrootcert={dir}/absent.pem", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=verify-ca&sslrootcert={dir}/right.pem&host=localhost", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=verify-ca&sslrootcert={dir}/absent.pem", Refused)]
    [InlineData("sslmode=verify-full", Refused)]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem&sslsni=0", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem&host=localhost", Refused)]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem&host=server&hostaddr=127.0.0.1", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem&host=other&hostaddr=127.0.0.1", Refused)]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/wrong.pem", Refused)]
    [InlineData("sslmode=verify-full&sslrootcert=system", Refused)]
    [InlineData("sslmode=required", Refused)]
    [InlineData("ssl=true&sslrootcert={dir}/wrong.pem", Refused)]
    [InlineData("requiressl=1&sslcompression=0", "streamhouse postgres TLSv1.3")]
    [InlineData("ssl_max_protocol_version=TLSv1.2", "streamhouse postgres TLSv1.2")]
    [InlineData("ssl_min_protocol_version=TLSv1.3", "streamhouse postgres TLSv1.3")]
    [InlineData("ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2", Refused)]
    [InlineData("user=holder&sslcert={dir}/holder.pem&sslkey={dir}/holder.key", "holder postgres TLSv1.3 /CN=holder")]
    [InlineData("user=holder", Refused)]
    [InlineData("sslcert={dir}/absent.pem", "streamhouse postgres TLSv1.3")]
    [InlineData("sslmode=require&sslcert={dir}/holder.pem&sslkey={dir}/right.pem", Refused)]
    [InlineData("user=guarded&password=a%26b+c&channel_binding=require", "guarded postgres TLSv1.3")]
    [InlineData("user=guarded&password=a%26b+c&channel_binding=require&sslmode=disable", Refused)]
    [InlineData("user=guarded&passfile={dir}/passwords", "guarded postgres TLSv1.3")]
    [InlineData("user=guarded&password=wrong", Refused)]
    [InlineData("dbname=template1&application_name=a&fallback_application_name=b", "streamhouse template1 TLSv1.3 a")]
    [InlineData("options=-c%20work_mem%3D5MB", "streamhouse postgres TLSv1.3 5MB")]
    [InlineData("keepalives=1&keepalives_idle=30&keepalives_interval=10&keepalives_count=5&tcp_user_timeout=9000", "streamhouse postgres TLSv1.3")]
    [InlineData("keepalives_interval=10", "streamhouse postgres TLSv1.3")]
    [InlineData("keepalives=0&connect_timeout=0&client_encoding=UTF8&gssencmode=disable&krbsrvname=postgres", "streamhouse postgres TLSv1.3")]
    [InlineData("keepalives=yes", Refused)]
    [InlineData("connect_timeout=3600", "streamhouse postgres TLSv1.3")]
    [InlineData("connect_timeout=5s", Refused)]
    [InlineData("host=127.0.0.1,127.0.0.1&port=1,{port}&target_session_attrs=read-write", "streamhouse postgres TLSv1.3")]
    [InlineData("host=127.0.0.1,127.0.0.1&port=1,2,{port}", Refused)]
    [InlineData("host={dir}/pg&sslmode=require", "streamhouse postgres plain")]
    [InlineData("sslmod=require", Refused)]
    public async Task A_parameter_has_the_effect_that_it_has_for_psql(string parameters, string expected) =>
        await CompareAsync($"postgres://streamhouse@127.0.0.1:{{port}}/postgres?{parameters}", [], expected);

    [Theory]
    [InlineData("postgres://streamhouse@127.0.0.1:{port}/postgres", "PGSSLMODE=disable", "streamhouse postgres plain")]
    [InlineData("postgres://streamhouse@127.0.0.1:{port}/postgres?sslmode=require", "PGSSLMODE=disable", "streamhouse postgres TLSv1.3")]
    [InlineData("postgres://streamhouse@127.0.0.1:{port}/postgres?sslmode=require", "PGSSLROOTCERT={dir}/wrong.pem", Refused)]
    [InlineData("postgres://streamhouse@127.0.0.1:{port}/postgres?sslmode=require", "HOME={dir}/home", Refused)]
    [InlineData("postgresql://secure@127.0.0.1/postgres", "PGPORT={port}", "secure postgres TLSv1.3")]
    [InlineData("postgres://streamhouse@{socket}:{port}/postgres", "PGPORT=1", "streamhouse postgres plain")]
    [InlineData("host=127.0.0.1 port = {port} user=guarded dbname=postgres password='a&b+c'", "PGAPPNAME=a", "guarded postgres TLSv1.3 a")]
    public async Task The_environment_has_the_effect_that_it_has_for_psql(string url, string variable, string expected)
    {
        string[] pair = server.Fill(variable).Split('=', 2);
        await CompareAsync(url, new Dictionary<string, string> { [pair[0]] = pair[1] }, expected);
    }

    [Theory]
    [InlineData("sslmode=require&sslrootcert={dir}/wrong.pem", "not trusted by {dir}/wrong.pem")]
    [InlineData("user=secure&sslrootcert={dir}/wrong.pem", "not trusted by {dir}/wrong.pem")]
    [InlineData("sslrootcert=system", "not trusted by the system's authorities")]
    [InlineData("sslrootcert=system&sslmode=require", "needs verify-full")]
    [InlineData("sslmode=verify-full&sslrootcert={dir}/right.pem&host=localhost", "not for the host localhost")]
    [InlineData("sslmode=verify-ca&sslrootcert={dir}/absent.pem", "{dir}/absent.pem")]
    [InlineData("user=guarded", "needs a password")]
    [InlineData("user=guarded&sslmode=require", "needs a password")]
    [InlineData("sslcrl={dir}/right.pem", "'sslcrl', which StreamHouse does not support")]
    public void A_refusal_names_its_cause(string parameters, string cause)
    {
        RequiredTools.Require("psql");
        Connect(server.Fill($"postgres://streamhouse@127.0.0.1:{{port}}/postgres?{parameters}"), [], out string message).ShouldBe(Refused);
        message.ShouldContain(server.Fill(cause));
    }

    [Theory]
    [InlineData("postgres://db/events", 5)]
    [InlineData("postgres://db/events?connect_timeout=15", 15)]
    [InlineData("Host=db", 5)]
    [InlineData("Host=db;timeout=30", 30)]
    public void Connecting_takes_five_seconds_at_most_unless_the_address_says_otherwise(string url, int seconds) =>
        PostgresDialer.Configure(DatabaseUrl.Parse(url, _ => null), host: 0, callSeconds: 10).Timeout.ShouldBe(seconds);

    private async Task CompareAsync(string url, Dictionary<string, string> environment, string expected)
    {
        RequiredTools.Require("psql");
        url = server.Fill(url);
        environment.TryAdd("HOME", server.Fill("{dir}"));
        ProcessStartInfo start = new(Psql, ["-XAtw", "-c", Describe, url]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in environment)
        {
            start.Environment[name] = value;
        }
        using Process psql = Process.Start(start)!;
        string output = (await psql.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)).Trim();
        string errors = await psql.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);

        (output.Length > 0 ? output : Refused).ShouldBe(expected, $"psql: {errors}");
        Connect(url, environment, out string message).ShouldBe(expected, message);
    }

    private static string Connect(string url, Dictionary<string, string> environment, out string message)
    {
        try
        {
            DatabaseUrl parsed = DatabaseUrl.Parse(url, environment.GetValueOrDefault);
            using PostgresServers servers = new(parsed, TimeSpan.FromSeconds(30), new PostgresDialect(parsed.ToString()), NullLogger.Instance);
            using PostgresConnection? connection = servers.TryOpen(isLost: false, out Exception? error);
            message = error?.Message ?? "";
            return connection?.Query(session => session.Query(Describe, row => row.Text(0))[0]) ?? Refused;
        }
        catch (Exception e) when (e is FormatException or DbException)
        {
            message = e.Message;
            return Refused;
        }
    }

    public sealed class Server : IAsyncLifetime
    {
        private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

        private readonly string _folder = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"streamhouse-url-{Guid.NewGuid():N}")).FullName;
        private int _port;

        public string Fill(string text) => text
            .Replace("{dir}", _folder, StringComparison.Ordinal)
            .Replace("{socket}", Uri.EscapeDataString($"{_folder}/pg"), StringComparison.Ordinal)
            .Replace("{port}", $"{_port}", StringComparison.Ordinal);

        public async ValueTask InitializeAsync()
        {
            using TestAuthority right = new(_folder, "right") { Address = IPAddress.Loopback };
            using TestAuthority wrong = new(_folder, "wrong");
            (string certificate, string key) = right.Issue("server");
            File.Copy(wrong.Path, Path.Combine(Directory.CreateDirectory(Fill("{dir}/home/.postgresql")).FullName, "root.crt"));
            await File.WriteAllTextAsync(Fill("{dir}/passwords"), "*:*:*:guarded:a&b+c\n");
            await File.WriteAllLinesAsync(Fill("{dir}/hba.conf"),
            [
                "hostssl all holder all cert", "hostssl all secure all trust", "host all guarded all scram-sha-256", "host all streamhouse all trust",
                "local all streamhouse trust",
            ]);
            foreach (string file in (string[])[key, right.Issue("holder").Key, Fill("{dir}/passwords")])
            {
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(file, Private);
                }
            }
            if (Environment.IsPrivilegedProcess)
            {
                using Process owner = Process.Start("chown", ["postgres", key]);
                await owner.WaitForExitAsync();
            }
            _port = new Uri(await PostgresServer.ScriptAsync(
                "start", Fill("{dir}/pg"), "", "ssl=on", $"ssl_cert_file={certificate}", $"ssl_key_file={key}", $"ssl_ca_file={right.Path}",
                Fill("hba_file={dir}/hba.conf"), Fill("unix_socket_directories={dir}/pg"))).Port;
            await PostgresServer.QueryAsync(
                $"Host=127.0.0.1;Port={_port};Username=streamhouse;Database=postgres",
                "CREATE ROLE holder LOGIN; CREATE ROLE secure LOGIN; CREATE ROLE guarded LOGIN PASSWORD 'a&b+c'");
        }

        public async ValueTask DisposeAsync()
        {
            await PostgresServer.ScriptAsync("remove", Fill("{dir}/pg"));
            Directory.Delete(_folder, recursive: true);
        }
    }
}
