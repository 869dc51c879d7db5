using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>Settings of a metadata store on PostgreSQL.</summary>
public sealed record PostgresOptions
{
    /// <summary>
    /// The PostgreSQL database with the metadata: <c>postgres://user:password@host:5432/database</c>, or an Npgsql connection string. Empty for a SQLite file in
    /// the data folder.
    /// </summary>
    public string Url { get; init; } = "";

    /// <summary>Maximum number of connections. Idle ones are closed, and all but two when PostgreSQL runs short. 1 to 100.</summary>
    [Range(1, 100)]
    public int ConnectionsMax { get; init; } = 8;

    /// <summary>Maximum number of waiting calls. Further ones fail at once, so that memory stays bounded while the server is away.</summary>
    [Range(1, 1_000_000)]
    public int QueueRequestsMax { get; init; } = 16_384;

    /// <summary>Maximum number of writes of consumer groups that share one commit.</summary>
    [Range(1, 10_000)]
    public int CommitBatchMax { get; init; } = 128;

    /// <summary>How long a call may take, including the time in which the server is away. 1 s to 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Accepts a standby without synchronous replication. A failover can then lose acknowledged records, and all servers end after it.
    /// </summary>
    public bool AllowLossyFailover { get; init; }

    /// <summary>The hosts and the database, without user and password.</summary>
    public override string ToString() => Url.Length == 0 ? "" : DatabaseUrl.Parse(Url).ToString();

    /// <summary>Checks the address. Each message begins with the name of a setting.</summary>
    public IEnumerable<string> Validate()
    {
        if (Url.Length == 0)
        {
            yield break;
        }
        string? problem = null;
        try
        {
            DatabaseUrl.Parse(Url);
        }
        catch (FormatException e)
        {
            problem = e.Message;
        }
        if (problem is not null)
        {
            yield return $"{nameof(Url)}: {problem}";
        }
    }
}
