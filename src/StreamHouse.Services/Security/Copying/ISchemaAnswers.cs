namespace StreamHouse.Services.Security.Copying;

/// <summary>
/// Shows the schema registry to the links of other clusters. They ask for the settings of a name that no topic can have, so they need no second
/// address and no second login.
/// </summary>
internal interface ISchemaAnswers
{
    /// <summary>The start of each question.</summary>
    const string Prefix = "streamhouse:schemas:";

    /// <summary>The name of the setting that has the answer. Links also get it with each topic, as a sign that this server answers.</summary>
    const string Fact = "streamhouse.schemas";

    /// <summary>Answers with the subjects that the caller may read.</summary>
    /// <exception cref="Contracts.BrokerException">The question is invalid, or the metadata is away.</exception>
    Task<string> AnswerAsync(Caller caller, string question, CancellationToken ct);
}
