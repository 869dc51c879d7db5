using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Finds the user's code that runs above all hooks of a save. EF does not tell when that code begins or ends.</summary>
internal static class CodeAroundSaves
{
    private static readonly ConcurrentDictionary<Type, bool> HasOverride = new();

    /// <summary>Whether the context overrides a save, or has a handler of its event <c>SavedChanges</c>.</summary>
    public static bool HasCodeAroundSaves(this DbContext db) =>
        HandlersOf(db) is not null || HasOverride.GetOrAdd(db.GetType(), OverridesSave);

    private static bool OverridesSave(Type context) => context.GetMethods().Any(
        static method => method.Name is nameof(DbContext.SaveChanges) or nameof(DbContext.SaveChangesAsync) && method.DeclaringType != typeof(DbContext));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = nameof(DbContext.SavedChanges))]
    private static extern ref EventHandler<SavedChangesEventArgs>? HandlersOf(DbContext db);
}
