using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Records;

/// <summary>The schemas by which a dialog encodes keys and values. At first they are the topic's own subjects.</summary>
internal sealed class TopicSchemas
{
    private const int OfferedMax = 200;

    public PayloadSchema Key { get; } = new();

    public PayloadSchema Value { get; } = new();

    /// <summary>The subjects to choose from.</summary>
    public SubjectPage Offered { get; private set; } = new([], HasMore: false);

    /// <summary>Wait for it before encoding. Otherwise a quick person would send plain text to a topic that has a schema.</summary>
    public Task Loading { get; private set; } = Task.CompletedTask;

    /// <summary>Only <see cref="Loading"/> has a failure, so the dialog shows it when it sends.</summary>
    public async Task LoadAsync(ConsoleSession session, string topic) => await Task.WhenAny(Loading = FindAsync(session, topic));

    private async Task FindAsync(ConsoleSession session, string topic)
    {
        try
        {
            if (session.MayAny(AccessOperation.Describe, AccessResource.Subject))
            {
                SubjectInfo? key = await Subjects.FindAsync(session, topic + Subjects.KeySuffix);
                SubjectInfo? value = await Subjects.FindAsync(session, topic + Subjects.ValueSuffix);
                SubjectPage first = await session.Client.Schemas.GetSubjectsAsync(new SubjectQuery { Limit = OfferedMax });
                Offered = first with { Subjects = [.. new[] { key, value }.OfType<SubjectInfo>().UnionBy(first.Subjects, s => s.Name)] };
                (Key.Subject, Value.Subject) = (key?.Name, value?.Name);
            }
        }
        catch (StreamHouseException e) when (e.IsRetriable || e.Code is StreamHouseErrorCode.TimedOut or StreamHouseErrorCode.Unavailable)
        {
            throw new FormatException($"The topic's schemas could not be read, so open this dialog again. {e.Message}", e);
        }
        catch (Exception e) when (e is StreamHouseException or ObjectDisposedException)
        {
            // Without a registry, the dialog still sends plain records.
        }
    }
}
