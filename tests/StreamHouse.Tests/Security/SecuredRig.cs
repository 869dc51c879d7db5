using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Security;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Kafka;
using StreamHouse.Server.Guides;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>
/// The real engine behind all three front ends, with logins. It has the super user admin, and alice and bob without rights. A password is the name
/// followed by <c>-secret</c>.
/// </summary>
internal sealed class SecuredRig : IAsyncDisposable, IAuditTarget
{
    /// <summary>Only a jump of the clock reaches it.</summary>
    public static readonly TimeSpan LoginTimeout = 2 * Eventually.Limit;

    // Hashing a password is slow by design.
    private static readonly User[] Users =
        Array.ConvertAll(["admin", "alice", "bob"], n => User.WithPassword(n, $"{n}-secret") with { IsSuper = n == "admin" });

    private readonly ConcurrentQueue<string> _audit = new();
    private readonly ConcurrentStack<IDisposable> _opened = new();
    private KafkaListener _kafka = null!;
    private WebListener _http = null!;

    public EngineRig Engine { get; private set; } = null!;

    /// <summary>The clock of the front ends. The engine has another one.</summary>
    public JumpingClock Clock { get; } = new();

    public AccessControl Access { get; private set; } = null!;

    public LogLines Log { get; } = new() { LevelMin = LogLevel.Debug };

    public IPEndPoint Kafka { get; private set; } = null!;

    public GrpcTestServer Grpc { get; private set; } = null!;

    public Uri Http { get; private set; } = null!;

    public IEnumerable<RouteEndpoint> HttpRoutes => RoutesOf(_http.Services);

    /// <summary>Changes the rules as the super user.</summary>
    public CheckedRules Rules => new(CallerOf("admin"));

    /// <summary>The lines of the audit log so far.</summary>
    public IReadOnlyList<JsonElement> Audit => [.. _audit.Select(line => JsonElement.Parse(line))];

    string IAuditTarget.Name => "memory";

    public static IEnumerable<RouteEndpoint> RoutesOf(IServiceProvider services) =>
        services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();

    public static async Task<SecuredRig> StartAsync(SecurityOptions? options = null, LimitOptions? limits = null, KafkaOptions? kafka = null)
    {
        SecuredRig rig = new() { Engine = await EngineRig.StartAsync() };
        options = (options ?? new()) with { Logins = true, LoginTimeout = LoginTimeout };
        rig.Access = TestAccess.Create(options, (IAccessStore)rig.Engine.Store, limits, rig.Clock, rig.Log);
        await rig.Access.StartAsync(isInFleet: false, TestAccess.Loops(), CancellationToken.None);
        await rig.Access.Rules.ChangeAsync((_, changes) => Array.ForEach(Users, changes.Put), CancellationToken.None);
        rig.Access.Audit.Start("test",
            [rig, new AuditTopic(rig.Engine.Broker, "", (_, _, _) => throw new NotSupportedException(), TimeProvider.System)], TestAccess.Loops());
        await rig.ListenAsync(kafka ?? new KafkaOptions { FetchWaitMax = 2 * Eventually.Limit, TransferTimeout = 2 * Eventually.Limit });
        return rig;
    }

    public static Acl Allow(string user, AclOperation operation, ResourceType type, string name = Acl.ClusterName) =>
        new(type, name, PatternType.Literal, $"User:{user}", "*", operation, AclPermission.Allow);

    /// <summary>Logs a user in with its present password.</summary>
    public Caller CallerOf(string name)
    {
        User user = Access.Rules.Current.Users[name];
        Login login = new(name, LoginMethod.Password, Credential: user.Credentials[0]) { UserId = user.Id };
        return new Caller(Access, login, new Origin(FrontEnd.Http, IPAddress.Loopback));
    }

    /// <summary>Replaces all ACLs.</summary>
    public Task SetAclsAsync(params IEnumerable<Acl> acls) => Access.Rules.ChangeAsync(
        (rules, changes) =>
        {
            rules.Acls.All.ToList().ForEach(changes.Remove);
            acls.ToList().ForEach(changes.Put);
        },
        CancellationToken.None);

    public Task SetQuotaAsync(QuotaEntity entity, QuotaKind kind, double? value) =>
        Rules.ChangeQuotasAsync(entity, new Dictionary<string, double?> { [kind.Name] = value }, CancellationToken.None);

    /// <summary>Opens a Kafka connection, and logs in unless the user is null.</summary>
    public async Task<RawClient> ConnectAsync(string? user, string from = "127.0.0.1")
    {
        RawClient client = Keep(await RawClient.ConnectAsync(Kafka, from: IPAddress.Parse(from)));
        if (user is not null)
        {
            (await client.LogInAsync(user, $"{user}-secret")).ErrorCode.ShouldBe(KafkaErrorCode.None);
        }
        return client;
    }

    public HttpClient HttpOf(string? user, string? password = null) => Keep(new HttpClient(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = Http,
        DefaultRequestHeaders = { Authorization = user is null ? null : Basic(user, password ?? $"{user}-secret") },
    });

    public static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    public StreamHouseClient ClientOf(string user) => ClientOf(new LoginOptions { User = user, Password = $"{user}-secret" });

    public StreamHouseClient ClientOf(LoginOptions login, string clientId = "") =>
        Keep(new StreamHouseClient(PatientClient.Options(Grpc.Address.ToString()) with { Login = login, ClientId = clientId }));

    public async ValueTask DisposeAsync()
    {
        while (_opened.TryPop(out IDisposable? opened))
        {
            opened.Dispose();
        }
        await _kafka.DisposeAsync();
        await Grpc.DisposeAsync();
        await _http.StopAsync(new CancellationToken(canceled: true));
        await _http.DisposeAsync();
        await Access.DisposeAsync();
        await Engine.DisposeAsync();
    }

    Task IAuditTarget.WriteAsync(IReadOnlyList<byte[]> lines, CancellationToken ct)
    {
        lines.ToList().ForEach(line => _audit.Enqueue(Encoding.UTF8.GetString(line)));
        return Task.CompletedTask;
    }

    private T Keep<T>(T opened)
        where T : IDisposable
    {
        _opened.Push(opened);
        return opened;
    }

    private async Task ListenAsync(KafkaOptions kafka)
    {
        FrontEndMetrics metrics = new(Engine.Metrics.Meter);
        _kafka = KafkaFrontEnd.Create(
            Engine.Broker, Access, metrics, TestAccess.Loops(), Clock, kafka, [ListenerRig.Loopback("internal")], Log);
        Kafka = _kafka.Start()[0].Endpoint;
        Grpc = await GrpcTestServer.StartAsync(
            Engine.Broker, logs: Log,
            register: services => services.AddSingleton(Access).AddSingleton<TimeProvider>(Clock).AddSingleton(new ServerIdentity(null)));
        _http = new WebListener(
            new("HTTP", "--http-port", new(IPAddress.Loopback, 0), 1000), Log,
            services => services.AddSingleton<IBroker>(Engine.Broker).AddSingleton<IMetricSource>(Engine.Metrics).AddSingleton(metrics)
                .AddSingleton(Access).AddSingleton<TimeProvider>(Clock)
                .AddSingleton(new ServerIdentity(null)).AddSingleton(new FetchMemory(kafka.FetchesBytesMax, TimeProvider.System))
                .AddHttpApi(new HttpApiOptions { EventHeartbeatInterval = TimeSpan.FromMilliseconds(100), HealthCheckTimeout = Eventually.Limit }),
            static app =>
            {
                app.MapHttpApi();
                app.MapGuides();
            });
        Http = new Uri($"http://{await _http.StartAsync(CancellationToken.None)}");
    }
}
