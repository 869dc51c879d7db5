using System.Reflection;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>Prepares the bundled SQLite library. Call it before the first connection opens.</summary>
/// <remarks>
/// SQLite's settings apply to the whole process. So they change only in our own programs, whose runtime configuration sets <see cref="OwnerSwitch"/>.
/// An embedded server uses SQLite as its host has set it up.
/// </remarks>
internal static class SqliteNative
{
    private const string OwnerSwitch = "StreamHouse.OwnsSqlite";
    private const string BundledLibrary = "e_sqlite3";
    private const string SystemLibrary = "libsqlite3.so.0";

    // SQLITE_CONFIG_MEMSTATUS, https://www.sqlite.org/c3ref/c_config_covering_index_scan.html
    private const int MemoryStatistics = 9;

    private static readonly Lazy<bool> Initialized = new(Initialize);

    public static void EnsureInitialized() => _ = Initialized.Value;

    private static bool Initialize()
    {
        if (!AppContext.TryGetSwitch(OwnerSwitch, out bool isOwner) || !isOwner)
        {
            return true;
        }

        // Some installations copy only the program, without the library beside it. They keep running on the system's SQLite.
        Assembly provider = typeof(SQLite3Provider_e_sqlite3).Assembly;
        if (!NativeLibrary.TryLoad(BundledLibrary, provider, null, out _)
            && NativeLibrary.TryLoad(SystemLibrary, provider, DllImportSearchPath.SafeDirectories, out IntPtr system))
        {
            NativeLibrary.SetDllImportResolver(provider, (name, _, _) => name == BundledLibrary ? system : IntPtr.Zero);
        }
        Batteries_V2.Init();

        // Turn off memory statistics. They are not used, and they take a global lock at every allocation.
        raw.sqlite3_config(MemoryStatistics, 0);
        return true;
    }
}
