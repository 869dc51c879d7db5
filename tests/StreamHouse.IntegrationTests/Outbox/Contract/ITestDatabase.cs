using Microsoft.EntityFrameworkCore;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>One test's database. This folder names no provider, so that it also compiles with the version of EF Core that MySQL needs.</summary>
public interface ITestDatabase : IDisposable
{
    /// <summary>Creates it without tables, and returns its connection string.</summary>
    Task<string> CreateAsync();

    DbContextOptionsBuilder Connect(DbContextOptionsBuilder options);
}
