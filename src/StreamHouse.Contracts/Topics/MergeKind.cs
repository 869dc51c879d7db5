namespace StreamHouse.Contracts.Topics;

/// <summary>How an active-active topic resolves concurrent writes (<c>streamhouse.merge</c>). Headers store the numbers.</summary>
public enum MergeKind
{
    /// <summary>The topic is not active-active.</summary>
    None = 0,

    /// <summary>The last writer wins.</summary>
    Lww = 1,

    /// <summary>Producers write differences, and readers get their sum.</summary>
    Counter = 2,

    /// <summary>Producers add and remove members. A concurrent add wins.</summary>
    Set = 3,
}
