using Microsoft.EntityFrameworkCore;

namespace StreamHouse.ShopService;

public static class Provider
{
    /// <summary>Connects to MariaDB, with retries.</summary>
    public static DbContextOptionsBuilder Connect(DbContextOptionsBuilder options, string database) =>
        options.UseMySql(database, new MariaDbServerVersion("10.11"), mysql => mysql.EnableRetryOnFailure(3, TimeSpan.FromSeconds(1), null));
}
