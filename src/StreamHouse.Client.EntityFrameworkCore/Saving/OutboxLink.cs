using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Connects the contexts of one type to their serializer, and to the relay of this process. Thread-safe.</summary>
internal sealed class OutboxLink(Type contextType, IRecordSerializer serializer)
{
    private TaskCompletionSource _saved = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Type ContextType => contextType;

    public IRecordSerializer Serializer => serializer;

    /// <summary>Completes when this process next saves records.</summary>
    public Task NextSave => Volatile.Read(ref _saved).Task;

    public static OutboxLink Of(DbContext db)
    {
        IServiceProvider? services = db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
        return services?.GetServices<OutboxLink>().FirstOrDefault(link => link.ContextType.IsInstanceOfType(db))
            ?? throw new InvalidOperationException($"Call services.AddOutbox<{db.GetType().Name}>(name), and take the context from those services.");
    }

    public void OnSaved() => Interlocked.Exchange(ref _saved, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
