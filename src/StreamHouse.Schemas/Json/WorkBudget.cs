namespace StreamHouse.Schemas.Json;

/// <summary>Limits the steps and the recursion of one operation. It counts instead of timing, so that every server gives the same answer.</summary>
internal sealed class WorkBudget(long steps)
{
    private const int DepthMax = 400;

    private long _steps = steps;
    private int _depth;

    /// <exception cref="BudgetSpentException">No steps are left.</exception>
    public void Spend(long count)
    {
        _steps -= count;
        if (_steps < 0)
        {
            throw new BudgetSpentException();
        }
    }

    /// <summary>Pays for hashing or comparing a text.</summary>
    public void SpendOn(string? text) => Spend(1 + ((text?.Length ?? 0) / 32));

    /// <exception cref="BudgetSpentException">No steps are left, or the recursion is too deep.</exception>
    public void Enter() => Spend(++_depth > DepthMax ? _steps + 1 : 1);

    public void Leave() => _depth--;
}

/// <summary>Ends an operation that has spent its <see cref="WorkBudget"/>.</summary>
internal sealed class BudgetSpentException : Exception;
