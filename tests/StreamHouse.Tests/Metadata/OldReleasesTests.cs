using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

public sealed class OldReleasesTests : IDisposable
{
    private const long Never = long.MaxValue;

    private SqlSession Session { get; } = new(SqliteConnections.ConnectInMemory(), new SqliteDialect(":memory:", TimeProvider.System));

    public void Dispose() => Session.Dispose();

    [Theory]
    [InlineData(20)]
    [InlineData(32)]
    [InlineData(34)]
    public void Running_server_before_060_stops_the_migration(int schema)
    {
        AddSession(schema, expiresAt: Never);

        Should.Throw<BrokerException>(() => OldReleases.MigrateWithoutThem(Session))
            .Message.ShouldStartWith("Server 'old' last ran a release before 0.6.0");

        Migrations.ReadVersion(Session).ShouldBe(schema);
    }

    [Theory]
    [InlineData(20, 1L)]
    [InlineData(20, null)]
    [InlineData(34, 1L)]
    public void Stopped_server_does_not(int schema, long? expiresAt)
    {
        AddSession(schema, expiresAt);

        OldReleases.MigrateWithoutThem(Session).ShouldBe(Migrations.Current);
    }

    [Fact]
    public void Running_server_of_060_does_not()
    {
        AddSession(schema: 34, expiresAt: Never);
        Session.Execute("UPDATE sessions SET knows_queues = 1");

        OldReleases.MigrateWithoutThem(Session).ShouldBe(Migrations.Current);
    }

    private void AddSession(int schema, long? expiresAt)
    {
        Migrations.ApplyUpTo(Session, schema);
        Session.Execute(
            "INSERT INTO sessions (incarnation, agent_id, endpoints, expires_at) VALUES (@id, 'old', '{}', @at)",
            ("@id", Guid.NewGuid()), ("@at", expiresAt));
    }
}
