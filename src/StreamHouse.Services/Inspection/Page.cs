using StreamHouse.Contracts;

namespace StreamHouse.Services.Inspection;

/// <summary>A part of a list.</summary>
/// <param name="Skip">The items before it.</param>
/// <param name="Limit">The most items in it.</param>
internal readonly record struct Page(int Skip, int Limit)
{
    public const int LimitMax = 1000;

    /// <summary>Checks the page of a request. Without a limit, the page is as large as it may be.</summary>
    /// <exception cref="BrokerException">A number is out of range.</exception>
    public static Page Of(int? skip, int? limit, int limitMax = LimitMax) =>
        skip < 0 ? throw Invalid($"'skip' is {skip}. It must be 0 or more.")
        : limit < 1 || limit > limitMax ? throw Invalid($"'limit' is {limit}. It must be from 1 to {limitMax}.")
        : new Page(skip ?? 0, limit ?? limitMax);

    /// <summary>Like <see cref="Of"/>, but a request that names neither number gets the whole list.</summary>
    public static Page OrAll(int? skip, int? limit) => skip is null && limit is null ? new Page(0, int.MaxValue) : Of(skip, limit);

    public IEnumerable<T> Cut<T>(IEnumerable<T> all) => all.Skip(Skip).Take(Limit);

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);
}
