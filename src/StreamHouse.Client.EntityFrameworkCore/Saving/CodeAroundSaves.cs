using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Finds the user's code that a save runs. Overrides and events run above all hooks, and EF does not tell when they begin or end.</summary>
internal static class CodeAroundSaves
{
    private static readonly ConcurrentDictionary<Type, bool> HasOverride = new();

    public static bool Exists(DbContext db) =>
        FollowsCommit(db) || SavingHandlersOf(db) is not null || db.GetService<IInterceptors>().Aggregate<ISaveChangesInterceptor>() is not null;

    /// <summary>Whether an override or an event of a save is certainly the caller.</summary>
    public static bool IsRunning(DbContext db) => OverrideFlow.IsAfterBase(db) || (FollowsCommit(db) && IsSaveOnStack());

    private static bool IsSaveOnStack() => new StackTrace().GetFrames()
        .Select(static frame => frame.GetMethod())
        .OfType<MethodBase>()
        .TakeWhile(static method => !ResumesCaller(method))
        .Any(IsSave);

    private static bool FollowsCommit(DbContext db) => SavedHandlersOf(db) is not null || HasOverride.GetOrAdd(db.GetType(), OverridesSave);

    private static bool OverridesSave(Type context) =>
        context.GetMethods().Any(static method => IsSave(method) && method.DeclaringType != typeof(DbContext));

    private static bool IsSave(Type? owner, string method) =>
        method is nameof(DbContext.SaveChanges) or nameof(DbContext.SaveChangesAsync) && typeof(DbContext).IsAssignableFrom(owner);

    // The caller of a finished save can resume on top of its frames.
    private static bool ResumesCaller(MethodBase method) => method.DeclaringType?.Namespace == typeof(Task).Namespace;

    // The compiler moves the body of an async method into a nested type, named <METHOD>d__N.
    private static bool IsSave(MethodBase method) => method.DeclaringType?.Name.Split('<', '>') is ["", var name, _]
        ? IsSave(method.DeclaringType.DeclaringType, name)
        : IsSave(method.DeclaringType, method.Name);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = nameof(DbContext.SavingChanges))]
    private static extern ref EventHandler<SavingChangesEventArgs>? SavingHandlersOf(DbContext db);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = nameof(DbContext.SavedChanges))]
    private static extern ref EventHandler<SavedChangesEventArgs>? SavedHandlersOf(DbContext db);
}
