using Microsoft.EntityFrameworkCore;

namespace StreamHouse.ShopService;

public static class Provider
{
    /// <summary>Connects to PostgreSQL, with retries.</summary>
    public static DbContextOptionsBuilder Connect(DbContextOptionsBuilder options, string database) =>
        options.UseNpgsql(database, npgsql => npgsql.EnableRetryOnFailure(3, TimeSpan.FromSeconds(1), null));
}
