using System.Runtime.CompilerServices;
using System.Text.Json;

namespace StreamHouse.Services.Security;

/// <summary>What a user did. Each checked type declares its own actions, in the file that demands their rights.</summary>
/// <param name="Name">The word in the audit log.</param>
internal readonly partial record struct AuditAction(string Name)
{
    /// <summary>The names of all actions, in order.</summary>
    public static string[] Names { get; } =
    [
        .. typeof(AuditAction).GetProperties().Where(static p => p.PropertyType == typeof(AuditAction))
            .Select(static p => Named(p.Name).Name).Order(StringComparer.Ordinal),
    ];

    /// <summary>A request that lacked a right.</summary>
    public static AuditAction Access => Named();

    public static AuditAction Login => Named();
    public static AuditAction ChangeSchema => Named();
    public static AuditAction ReplayRecords => Named();
    public static AuditAction RestoreCluster => Named();
    public static AuditAction RebuildCluster => Named();
    public static AuditAction RegisterSchema => Named();
    public static AuditAction ImportSchema => Named();
    public static AuditAction DeleteSchema => Named();
    public static AuditAction ChangeSchemaSettings => Named();
    public static AuditAction CreateQueue => Named();

    private static AuditAction Named([CallerMemberName] string name = "") => new(JsonNamingPolicy.SnakeCaseLower.ConvertName(name));
}
