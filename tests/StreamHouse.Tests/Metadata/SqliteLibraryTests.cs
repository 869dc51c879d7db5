using SQLitePCL;
using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

public sealed class SqliteLibraryTests
{
    [Fact]
    public void The_bundled_library_is_used_whatever_the_system_has()
    {
        using SqlSession session = SqliteConnections.OpenInMemory(TimeProvider.System);

        session.Query("SELECT sqlite_version()", row => row.Text(0)).ShouldBe(["3.53.4"]);
    }

    [Fact]
    public void A_library_without_RETURNING_is_refused_with_its_version()
    {
        Should.NotThrow(() => SqliteNative.ThrowIfTooOld(3_035_000));

        Should.Throw<BrokerException>(() => SqliteNative.ThrowIfTooOld(3_034_001)).Message.ShouldStartWith("The system's SQLite is 3.34, but");
    }

    [Fact]
    public void Another_program_keeps_its_settings_of_SQLite()
    {
        using SqlSession session = SqliteConnections.OpenInMemory(TimeProvider.System);

        // Our own programs turn the memory statistics off.
        raw.sqlite3_memory_used().ShouldBeGreaterThan(0);
    }
}
