using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Restoring;

/// <summary>The stores that a restore or a rebuild fills.</summary>
public abstract class RestoreTarget
{
    /// <summary>The bucket, or the objects of the data folder. Until <see cref="Open"/> it may only be read.</summary>
    public abstract IObjectStore Objects { get; }

    /// <summary>Whether the servers have no node log. Otherwise they have no replicas.</summary>
    public abstract bool IsFleet { get; }

    /// <summary>The node log that the former server has left. It has no files if there is none.</summary>
    public abstract ILogDevice NodeLog { get; }

    /// <summary>Who runs the command, for the audit log.</summary>
    public string Operator { get; init; } = "";

    /// <summary>Refuses a database that has a cluster.</summary>
    internal abstract void RequireEmpty();

    /// <summary>Creates what is missing, and keeps servers out of the data folder.</summary>
    internal abstract void Open();

    /// <summary>Fills the database in one transaction. Until then a server finds no metadata for the objects, and does not start.</summary>
    internal abstract void Install(SqlSession tables, CancellationToken ct);
}
