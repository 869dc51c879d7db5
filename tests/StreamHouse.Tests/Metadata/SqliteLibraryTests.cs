using SQLitePCL;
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
    public void Another_program_keeps_its_settings_of_SQLite()
    {
        using SqlSession session = SqliteConnections.OpenInMemory(TimeProvider.System);

        // Our own programs turn the memory statistics off.
        raw.sqlite3_memory_used().ShouldBeGreaterThan(0);
    }
}
