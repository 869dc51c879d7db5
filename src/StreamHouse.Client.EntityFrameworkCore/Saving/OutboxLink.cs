using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Connects the contexts of one database to their serializer, and to the relay of this process. Thread-safe.</summary>
internal sealed partial class OutboxLink(IServiceProvider services, Type contextType, StreamHouseClient client, Action<IServiceProvider>? prepare)
{
    // Connection strings that differ only in such settings lead to the same tables.
    private static readonly string[] Incidental = ["password", "pwd", "application", "timeout", "pool", "persist"];

    private readonly ILogger _log = services.GetService<ILoggerFactory>()?.CreateLogger("StreamHouse.Client.Outbox") ?? NullLogger.Instance;
    private TaskCompletionSource _saved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Place[] _places = [];
    private bool _hasWarnedOfLate;

    public Type ContextType => contextType;

    public IRecordSerializer Serializer { get; } = client.SerializerOr(client.ProducerDefaults.Serializer);

    /// <summary>Completes when this process next commits records.</summary>
    public Task NextSave => Volatile.Read(ref _saved).Task;

    /// <summary>Returns the outbox of a context's database. Records in any other database would never be relayed.</summary>
    public static OutboxLink Of(DbContext db)
    {
        IServiceProvider? services = db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
        OutboxLink[] links = [.. services?.GetServices<OutboxLink>().Where(link => link.ContextType.IsInstanceOfType(db)) ?? []];
        var wanted = Place.Of(db);

        // The settings may have changed since a link has looked. An interceptor may complete them when the connection opens.
        return links.Length == 0 ? throw Missing(db)
            : Array.Find(links, link => link._places.Contains(wanted)) ?? Array.Find(links, link => link._places.Any(wanted.IsSameAs))
            ?? Array.Find(links, link => link.Locate(opens: false).Any(wanted.IsSameAs))
            ?? Array.Find(links, link => link.Locate(opens: true).Any(wanted.IsSameAs))
            ?? throw new InvalidOperationException(
                $"No outbox relays the database of this {db.GetType().Name}. Call AddOutbox once for each database, and choose it in PrepareScope.");
    }

    public static InvalidOperationException Missing(DbContext db) =>
        new($"Call services.AddOutbox<{db.GetType().Name}>(name), and take the context from those services.");

    public DbContext OpenIn(IServiceScope scope)
    {
        prepare?.Invoke(scope.ServiceProvider);
        return (DbContext)scope.ServiceProvider.GetRequiredService(contextType);
    }

    public void OnSaved() => Interlocked.Exchange(ref _saved, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public void OnUnsaved(int records) => LogUnsaved(_log, contextType.Name, records);

    public void OnLate()
    {
        if (!Interlocked.Exchange(ref _hasWarnedOfLate, true))
        {
            LogLate(_log, contextType.Name);
        }
    }

    [LoggerMessage(7, LogLevel.Warning, "A save of {Context} has published after its commit. Call SaveAndPublishAsync, which commits both together")]
    private static partial void LogLate(ILogger logger, string context);

    [LoggerMessage(6, LogLevel.Warning, "A {Context} has ended without a save after Publish, so its records are dropped: {Records}")]
    private static partial void LogUnsaved(ILogger logger, string context, int records);

    private Place[] Locate(bool opens)
    {
        using IServiceScope scope = services.CreateScope();
        DbContext db = OpenIn(scope);
        var closed = Place.Of(db);
        if (opens)
        {
            db.Database.OpenConnection();
        }
        return _places = [closed, Place.Of(db)];
    }

    private sealed record Place(string? Connection, string? Table)
    {
        public static Place Of(DbContext db) => new(db.Database.GetConnectionString(), db.Require<OutboxRecord>().GetSchemaQualifiedTableName());

        public bool IsSameAs(Place other) => Table == other.Table && ReadSettings().SetEquals(other.ReadSettings());

        private HashSet<string> ReadSettings()
        {
            DbConnectionStringBuilder settings = new() { ConnectionString = Connection };
            return
            [
                .. settings.Keys.Cast<string>().Where(name => !Incidental.Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase)))
                    .Select(name => $"{name}={settings[name]}"),
            ];
        }
    }
}
