using Aspire.Hosting.ApplicationModel;

namespace StreamHouse.Aspire.Hosting;

/// <summary>A topic of a <see cref="StreamHouseResource"/>. It is healthy once it has been created.</summary>
public sealed class StreamHouseTopicResource : Resource, IResourceWithParent<StreamHouseResource>, IResourceWithConnectionString
{
    internal StreamHouseTopicResource(string name, string topicName, StreamHouseResource parent)
        : base(name)
    {
        TopicName = topicName;
        Parent = parent;
    }

    /// <summary>The topic's name on the server.</summary>
    public string TopicName { get; }

    /// <summary>The server.</summary>
    public StreamHouseResource Parent { get; }

    /// <summary>The server's connection string.</summary>
    public ReferenceExpression ConnectionStringExpression => Parent.ConnectionStringExpression;

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<string, ReferenceExpression>> GetConnectionProperties() =>
        [.. Parent.GetConnectionProperties(), new("TopicName", ReferenceExpression.Create($"{TopicName}"))];
}
