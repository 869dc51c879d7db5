using System.Reflection;
using System.Runtime.InteropServices;
using SQLitePCL;
using StreamHouse.Contracts;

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

    // The first version with RETURNING.
    private const int VersionMin = 3_035_000;

    // SQLITE_CONFIG_MEMSTATUS, https://www.sqlite.org/c3ref/c_config_covering_index_scan.html
    private const int MemoryStatistics = 9;

    private static readonly Lazy<bool> Initialized = new(Initialize);
    private static readonly Lazy<IntPtr> Library = new(FindLibrary);

    public static void EnsureInitialized() => _ = Initialized.Value;

    /// <summary>Finds a function that the driver does not offer. Zero if the host uses another library than ours.</summary>
    public static IntPtr FindExport(string name) =>
        Library.Value != IntPtr.Zero && NativeLibrary.TryGetExport(Library.Value, name, out IntPtr function) ? function : IntPtr.Zero;

    /// <summary>Refuses a library that cannot run our statements. Its own errors would only say that their syntax is wrong.</summary>
    /// <param name="version">The number of <c>sqlite3_libversion_number</c>.</param>
    /// <exception cref="BrokerException">The library is too old.</exception>
    public static void ThrowIfTooOld(int version)
    {
        if (version < VersionMin)
        {
            throw new BrokerException(
                BrokerErrorCode.StorageFailed,
                $"The system's SQLite is {version / 1_000_000}.{version / 1000 % 1000}, but StreamHouse needs 3.35 or later. "
                + $"Put libe_sqlite3.so beside the program; it needs glibc 2.34. With an older glibc, install a newer {SystemLibrary}.");
        }
    }

    // The first connection lets the driver choose its library.
    private static IntPtr FindLibrary()
    {
        SqliteConnections.ConnectInMemory().Dispose();
        Assembly provider = typeof(SQLite3Provider_e_sqlite3).Assembly;
        return raw.GetNativeLibraryName() == BundledLibrary
            && (NativeLibrary.TryLoad(BundledLibrary, provider, null, out IntPtr library)
                || NativeLibrary.TryLoad(SystemLibrary, provider, DllImportSearchPath.SafeDirectories, out library))
            ? library
            : IntPtr.Zero;
    }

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
        ThrowIfTooOld(raw.sqlite3_libversion_number());

        // Turn off memory statistics. They are not used, and they take a global lock at every allocation.
        raw.sqlite3_config(MemoryStatistics, 0);
        return true;
    }
}
