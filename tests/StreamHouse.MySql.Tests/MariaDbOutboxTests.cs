using Microsoft.EntityFrameworkCore;
using StreamHouse.IntegrationTests.Outbox;
using StreamHouse.ShopService;

[assembly: AssemblyFixture(typeof(MariaDbServer))]

namespace StreamHouse.MySql.Tests;

public sealed class MariaDbOutboxTests() : ServerOutboxContract(new MariaDbDatabase())
{
    protected override FormattableString Blocked =>
        $"SELECT 1 FROM information_schema.processlist WHERE db = database() AND command = 'Query' AND time_ms > 500";

    private sealed class MariaDbDatabase : ITestDatabase
    {
        private string _address = "";

        public async Task<string> CreateAsync() => _address = await (await TestContext.Current.GetFixture<MariaDbServer>())!.AddDatabaseAsync();

        public DbContextOptionsBuilder Connect(DbContextOptionsBuilder options) => Provider.Connect(options, _address);

        public void Dispose()
        {
            // The database goes with its server.
        }
    }
}
