using System.Reflection;
using System.Runtime.CompilerServices;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.Aspire.Hosting;
using StreamHouse.Client;

// Every AppHost imports this namespace, so Aspire's integrations put their methods here.
namespace Aspire.Hosting;

/// <summary>Adds StreamHouse to an AppHost.</summary>
public static class StreamHouseBuilderExtensions
{
    // Other programs use these too. A value in the developer's shell would put the data of this server into a real database or bucket.
    private static readonly string[] StoreVariables = ["DATABASE_URL", "STREAMHOUSE_BUCKET", "STREAMHOUSE_CONTAINER"];

    /// <summary>Adds a server that runs as a process on this machine. Its data is deleted when the AppHost ends.</summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="kafkaPort">The port for Kafka clients. Null picks a free one.</param>
    /// <param name="grpcPort">The port for StreamHouse's own client. Null picks a free one.</param>
    /// <param name="httpPort">The port of the console and the HTTP API. Null picks a free one.</param>
    public static IResourceBuilder<StreamHouseResource> AddStreamHouse(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? kafkaPort = null, int? grpcPort = null, int? httpPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.ExecutionContext.IsRunMode)
        {
            builder.Services.TryAddSingleton<TemporaryFolders>();
            builder.Services.AddHostedService(static services => services.GetRequiredService<TemporaryFolders>());
        }

        // Kafka clients reconnect to the address that the server advertises, so a proxy in front of it would not see them again.
        IResourceBuilder<StreamHouseResource> server = builder.AddResource(new StreamHouseResource(name, builder.AppHostDirectory))
            .WithEndpoint(Port(kafkaPort), scheme: "tcp", name: "kafka", env: "STREAMHOUSE_KAFKA_PORT", isProxied: false)
            .WithHttpEndpoint(Port(grpcPort), name: "grpc", env: "STREAMHOUSE_GRPC_PORT", isProxied: false)
            .WithHttpEndpoint(Port(httpPort), name: "http", env: "STREAMHOUSE_HTTP_PORT", isProxied: false)
            .WithEndpoint("grpc", static endpoint => endpoint.Transport = "http2")
            .WithUrlForEndpoint("http", static url => url.DisplayText = "Console")
            .WithUrlForEndpoint("grpc", static url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithHttpHealthCheck("/health/ready", endpointName: "http")
            .WithOtlpExporterIfEndpointAvailable(OtlpProtocol.Grpc)
            .WithEnvironment(SetVariables)
            .WithArgs(AddProgram)
            .OnBeforeResourceStarted(static (resource, _, _) => RequireProgram(resource))
            .OnResourceReady(static (resource, ready, ct) =>
                DeclaredTopic.CreateAllAsync(resource, ready.Services.GetRequiredService<ResourceLoggerService>().GetLogger(resource), ct));

        string? packaged = builder.AppHostAssembly?.GetCustomAttributes<AssemblyMetadataAttribute>()
            .FirstOrDefault(static metadata => metadata.Key == "StreamHouseProgram")?.Value;
        return packaged is null ? server : server.WithProgram(packaged);
    }

    /// <summary>Keeps the server's data from one run of the AppHost to the next.</summary>
    /// <param name="server">The server.</param>
    /// <param name="path">The folder, relative to the AppHost's project. The server creates it if it is missing.</param>
    public static IResourceBuilder<StreamHouseResource> WithDataFolder(this IResourceBuilder<StreamHouseResource> server, string path)
    {
        server.Resource.DataFolder = FullPath(server, path);
        return server;
    }

    /// <summary>Applies a file of topics, schemas, queues and more, before the resources that wait for the server start.</summary>
    /// <param name="server">The server.</param>
    /// <param name="path">A file for <c>streamctl apply</c>, relative to the AppHost's project.</param>
    public static IResourceBuilder<StreamHouseResource> WithApplyFile(this IResourceBuilder<StreamHouseResource> server, string path) =>
        server.WithEnvironment("STREAMHOUSE_APPLY", FullPath(server, path));

    /// <summary>Runs another server than the one in the package.</summary>
    /// <param name="server">The server.</param>
    /// <param name="path">The program <c>streamhouse</c> or its <c>streamhouse.dll</c>, relative to the AppHost's project.</param>
    public static IResourceBuilder<StreamHouseResource> WithProgram(this IResourceBuilder<StreamHouseResource> server, string path)
    {
        string program = FullPath(server, path);
        server.Resource.Program = program;
        // In the AppHost's folder, the server would take the AppHost's appsettings.json for its own.
        return server.WithCommand(IsAssembly(program) ? "dotnet" : program).WithWorkingDirectory(Path.GetDirectoryName(program) ?? program);
    }

    /// <summary>Creates a topic before the resources that wait for the server start.</summary>
    /// <param name="server">The server.</param>
    /// <param name="topicName">The topic's name.</param>
    /// <param name="partitions">The number of partitions. Null uses the server's default.</param>
    /// <param name="config">Settings by their Kafka names, such as <c>cleanup.policy</c>.</param>
    /// <returns>The server.</returns>
    public static IResourceBuilder<StreamHouseResource> WithTopic(
        this IResourceBuilder<StreamHouseResource> server, string topicName, int? partitions = null,
        IReadOnlyDictionary<string, string>? config = null)
    {
        Declare(server, topicName, partitions, config);
        return server;
    }

    /// <summary>Creates a topic, and adds it as a resource that others can refer to and wait for.</summary>
    /// <param name="server">The server.</param>
    /// <param name="name">The name of the resource. Aspire allows only letters, digits and hyphens in it.</param>
    /// <param name="partitions">The number of partitions. Null uses the server's default.</param>
    /// <param name="config">Settings by their Kafka names, such as <c>cleanup.policy</c>.</param>
    /// <param name="topicName">The topic's name. Null uses <paramref name="name"/>.</param>
    /// <returns>The topic.</returns>
    public static IResourceBuilder<StreamHouseTopicResource> AddTopic(
        this IResourceBuilder<StreamHouseResource> server, [ResourceName] string name, int? partitions = null,
        IReadOnlyDictionary<string, string>? config = null, string? topicName = null)
    {
        DeclaredTopic topic = Declare(server, topicName ?? name, partitions, config);
        IResourceBuilder<StreamHouseTopicResource> resource =
            server.ApplicationBuilder.AddResource(new StreamHouseTopicResource(name, topic.Name, server.Resource));
        string check = $"{name}_created";
        server.ApplicationBuilder.Services.AddHealthChecks().AddCheck(check, topic);
        return resource.WithHealthCheck(check).OnInitializeResource(FollowServerAsync);
    }

    // Aspire passes a container's state on to its children, but not an executable's. Without a state, a topic would never become healthy.
    private static async Task FollowServerAsync(StreamHouseTopicResource topic, InitializeResourceEvent start, CancellationToken ct)
    {
        ResourceStateSnapshot? state = null;
        await foreach (ResourceEvent change in start.Notifications.WatchAsync(ct).ConfigureAwait(false))
        {
            if (change.Resource == topic.Parent && change.Snapshot.State != state)
            {
                state = change.Snapshot.State;
                await start.Notifications.PublishUpdateAsync(topic, snapshot => snapshot with
                {
                    State = state,
                    StartTimeStamp = change.Snapshot.StartTimeStamp,
                    StopTimeStamp = change.Snapshot.StopTimeStamp,
                }).ConfigureAwait(false);
            }
        }
    }

    private static DeclaredTopic Declare(
        IResourceBuilder<StreamHouseResource> server, string topicName, int? partitions, IReadOnlyDictionary<string, string>? config)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrEmpty(topicName);
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions ?? 1, 1, nameof(partitions));
        if (server.Resource.Topics.Exists(topic => topic.Name == topicName))
        {
            throw new ArgumentException($"'{server.Resource.Name}' already has the topic '{topicName}'.", nameof(topicName));
        }
        DeclaredTopic declared = new(new NewTopic(topicName) { Partitions = partitions, Config = config?.ToDictionary() ?? [] });
        server.Resource.Topics.Add(declared);
        return declared;
    }

    private static void SetVariables(EnvironmentCallbackContext context)
    {
        var server = (StreamHouseResource)context.Resource;
        if (context.ExecutionContext.IsRunMode)
        {
            context.EnvironmentVariables["STREAMHOUSE_DATA_DIR"] =
                server.DataFolder ?? context.ExecutionContext.Services.GetRequiredService<TemporaryFolders>().Of(server);
        }
        foreach (string variable in StoreVariables)
        {
            context.EnvironmentVariables[variable] = "";
        }
    }

    private static void AddProgram(CommandLineArgsCallbackContext context)
    {
        if (context.Resource is StreamHouseResource { Program: { } program } && IsAssembly(program))
        {
            context.Args.Insert(0, program);
        }
    }

    private static Task RequireProgram(StreamHouseResource server) => server.Program switch
    {
        null => throw new DistributedApplicationException(
            $"'{server.Name}' has no program. Add the package StreamHouse.Aspire.Hosting to the AppHost's project, or call WithProgram."),
        { } program when !File.Exists(program) => throw new DistributedApplicationException(
            $"The program of '{server.Name}' does not exist: {program}. Correct the path in WithProgram, or build the AppHost again."),
        _ => Task.CompletedTask,
    };

    private static bool IsAssembly(string program) => program.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);

    private static string FullPath(IResourceBuilder<StreamHouseResource> server, string path)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return Path.GetFullPath(path, server.ApplicationBuilder.AppHostDirectory);
    }

    private static int? Port(int? port, [CallerArgumentExpression(nameof(port))] string? name = null) =>
        port is < 1 or > 65535 ? throw new ArgumentOutOfRangeException(name, port, "A port is 1 to 65535, or null for a free one.") : port;
}
