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

    /// <summary>Whether the caller is code that follows the commit of a save. A blocking override counts before its base call too.</summary>
    /// <param name="db">The context.</param>
    /// <param name="wasBlocking">Whether its last save was blocking. <see cref="OverrideFlow"/> does not mark the code after such a save.</param>
    public static bool IsAfterCommit(DbContext db, bool wasBlocking) => OverrideFlow.IsAfterBase(db) || (FollowsCommit(db) && FindSaveOnStack() switch
    {
        (null, _) => false,
        var (owner, _) when owner == typeof(DbContext) => SavedHandlersOf(db) is not null,
        var (_, method) => wasBlocking || method == nameof(DbContext.SaveChanges) || !OverrideFlow.AppliesTo(db),
    });

    private static (Type? Owner, string Method) FindSaveOnStack() => new StackTrace().GetFrames()
        .Select(static frame => frame.GetMethod())
        .OfType<MethodBase>()
        .TakeWhile(static method => !ResumesCaller(method))
        .Select(InSource)
        .FirstOrDefault(static source => IsSave(source.Owner, source.Method));

    private static bool FollowsCommit(DbContext db) => SavedHandlersOf(db) is not null || HasOverride.GetOrAdd(db.GetType(), OverridesSave);

    private static bool OverridesSave(Type context) =>
        context.GetMethods().Any(static method => IsSave(method.DeclaringType, method.Name) && method.DeclaringType != typeof(DbContext));

    private static bool IsSave(Type? owner, string method) =>
        method is nameof(DbContext.SaveChanges) or nameof(DbContext.SaveChangesAsync) && typeof(DbContext).IsAssignableFrom(owner);

    // The caller of a finished save can resume on top of its frames.
    private static bool ResumesCaller(MethodBase method) => method.DeclaringType?.Namespace == typeof(Task).Namespace;

    // The compiler moves the body of an async method into a nested type, named <METHOD>d__N.
    private static (Type? Owner, string Method) InSource(MethodBase method) => method.DeclaringType?.Name.Split('<', '>') is ["", var name, _]
        ? (method.DeclaringType.DeclaringType, name)
        : (method.DeclaringType, method.Name);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = nameof(DbContext.SavingChanges))]
    private static extern ref EventHandler<SavingChangesEventArgs>? SavingHandlersOf(DbContext db);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = nameof(DbContext.SavedChanges))]
    private static extern ref EventHandler<SavedChangesEventArgs>? SavedHandlersOf(DbContext db);
}
