using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Broker.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Backups;

namespace StreamHouse.Cli.Recovery;

/// <summary>Deletes old backups, and records that in their place. No server takes part, so the cluster's audit log cannot have it.</summary>
internal static class AuditedPruning
{
    /// <inheritdoc cref="VaultPruning.RunAsync"/>
    public static async Task<PruningReport> RunAsync(Vault vault, RecoveryContext context, int keep, CheckpointName made, CancellationToken ct)
    {
        PruningReport report = await new VaultPruning(vault, context).RunAsync(keep, made, ct);
        if (context.IsDryRun || (report.Backups.Count == 0 && report.Objects == default))
        {
            return report;
        }

        // The event comes last, because the place may have been full.
        DateTime now = context.Clock.GetUtcNow().UtcDateTime;
        JsonObject line = new()
        {
            ["time"] = now,
            ["user"] = $"{Environment.UserName}@{Environment.MachineName}",
            ["action"] = "prune_backups",
            ["backups"] = new JsonArray([.. report.Backups.Select(name => JsonValue.Create(name.ToString()))]),
            ["bytes"] = report.Objects.Bytes,
        };
        string key = FormattableString.Invariant($"{vault.ClusterId:D}/audit/{now:yyyyMMddTHHmmssfffffff}Z.jsonl");
        await vault.Store.EnsureAsync(key, Encoding.UTF8.GetBytes($"{line.ToJsonString()}\n"), context.Clock, ct);
        return report;
    }
}
