using System.Runtime.CompilerServices;
using Aspire.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;

namespace StreamHouse.Aspire.Hosting;

/// <summary>A topic that the AppHost asks for, and how its creation has ended.</summary>
internal sealed partial class DeclaredTopic(NewTopic definition) : IHealthCheck
{
    private volatile string? _problem = "The topic has not been created yet.";

    public string Name => definition.Name;

    /// <summary>Creates the topics of a server that has become ready. A refused topic does not keep the others from being created.</summary>
    /// <exception cref="DistributedApplicationException">A topic was refused. Resources that wait for the server then fail to start.</exception>
    public static async Task CreateAllAsync(StreamHouseResource server, ILogger log, CancellationToken ct)
    {
        if (server.Topics.Count == 0)
        {
            return;
        }
        StreamHouseClient client = new((await server.UriExpression.GetValueAsync(ct).ConfigureAwait(false))!);
        await using ConfiguredAsyncDisposable closing = client.ConfigureAwait(false);
        List<string> problems = [];
        foreach (DeclaredTopic topic in server.Topics)
        {
            try
            {
                await topic.CreateAsync(client.Admin, log, ct).ConfigureAwait(false);
                topic._problem = null;
            }
            catch (StreamHouseException e)
            {
                string problem = $"The topic '{topic.Name}' of '{server.Name}' cannot be created: {e.Message}";
                topic._problem = problem;
                problems.Add(problem);
                LogRefused(log, problem);
            }
        }
        if (problems.Count > 0)
        {
            throw new DistributedApplicationException(string.Join(' ', problems));
        }
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_problem is { } problem ? HealthCheckResult.Unhealthy(problem) : HealthCheckResult.Healthy());

    private async Task CreateAsync(Admin admin, ILogger log, CancellationToken ct)
    {
        try
        {
            await admin.CreateTopicAsync(definition, ct).ConfigureAwait(false);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.TopicAlreadyExists)
        {
            await UpdateAsync(admin, log, ct).ConfigureAwait(false);
        }
    }

    // The data folder has kept the topic from an earlier run, and the AppHost may have changed since.
    private async Task UpdateAsync(Admin admin, ILogger log, CancellationToken ct)
    {
        TopicDetails present = await admin.GetTopicAsync(Name, ct).ConfigureAwait(false);
        int partitions = present.Topic.Partitions;

        // More partitions would break the order of the stored keys.
        bool isEmpty = present.Partitions.All(static p => p.HighWatermark == p.LogStartOffset);
        int? grown = definition.Partitions > partitions && isEmpty ? definition.Partitions : null;
        if (grown is null && definition.Partitions is { } wanted && wanted != partitions)
        {
            LogKeepsPartitions(log, Name, partitions, definition.Partitions);
        }
        if (grown is not null || definition.Config.Count > 0)
        {
            await admin.AlterTopicAsync(Name, new TopicChanges { Partitions = grown, SetConfig = definition.Config }, ct).ConfigureAwait(false);
        }
    }

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private static partial void LogRefused(ILogger log, string problem);

    [LoggerMessage(LogLevel.Warning, "The topic {Topic} keeps its {Partitions} partitions. To get {Wanted}, delete the topic and start again.")]
    private static partial void LogKeepsPartitions(ILogger log, string topic, int partitions, int? wanted);
}
