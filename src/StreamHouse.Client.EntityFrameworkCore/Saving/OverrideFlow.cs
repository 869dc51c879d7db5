using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Marks an async override of a save from its base call to its end, with all that it calls or awaits.</summary>
/// <remarks>
/// An <see cref="AsyncLocal{T}"/> that a hook sets ends when EF's async method first returns. .NET reports that change after it has restored the
/// override's values. So a value that is set in that report belongs to the override, and ends with it.
/// </remarks>
internal static class OverrideFlow
{
    private static readonly ConcurrentDictionary<Type, bool> HasAsyncOverride = new();
    private static readonly AsyncLocal<BaseCall?> InBase = new(OnChanged);
    private static readonly AsyncLocal<DbContext?> AfterBase = new();

    /// <summary>Without an async override, the mark would reach the caller of the save.</summary>
    public static bool AppliesTo(DbContext db) =>
        HasAsyncOverride.GetOrAdd(db.GetType(), static type => type.GetMethods().Any(IsAsyncOverride));

    /// <summary>Call it before EF's method has awaited anything, with no async method in between.</summary>
    public static void OnBaseCall(DbContext db) => InBase.Value = AppliesTo(db) ? new BaseCall(db) : null;

    public static bool IsAfterBase(DbContext db) => AfterBase.Value == db;

    private static bool IsAsyncOverride(MethodInfo method) =>
        method.Name == nameof(DbContext.SaveChangesAsync) && method.DeclaringType != typeof(DbContext)
        && (method.IsDefined(typeof(AsyncStateMachineAttribute)) || method.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async));

    // Another thread may resume and leave EF's method before this one has returned from it.
    private static void OnChanged(AsyncLocalValueChangedArgs<BaseCall?> change)
    {
        if (change is { ThreadContextChanged: true, PreviousValue: { } call } && call.Caller == Thread.CurrentThread)
        {
            call.Caller = null;
            AfterBase.Value = call.Context;
        }
    }

    private sealed record BaseCall(DbContext Context)
    {
        public Thread? Caller { get; set; } = Thread.CurrentThread;
    }
}
