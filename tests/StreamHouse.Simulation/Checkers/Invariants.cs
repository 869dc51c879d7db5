namespace StreamHouse.Simulation.Checkers;

/// <summary>Raises and expects an <see cref="InvariantException"/>. The project imports these members with a static using.</summary>
internal static class Invariants
{
    public static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvariantException(otherwise);
        }
    }

    public static void Fails(Action act, params string[] why)
    {
        string message = Should.Throw<InvariantException>(act).Message;
        foreach (string part in why)
        {
            message.ShouldContain(part);
        }
    }
}
