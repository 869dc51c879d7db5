using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Users;
using Response = StreamHouse.Kafka.Messages.DescribeUserScramCredentialsResponse;

namespace StreamHouse.FrontEnds.Kafka.Security;

/// <summary>Lists the SCRAM mechanisms of users, without their keys.</summary>
internal sealed class DescribeUserScramCredentialsHandler : IKafkaHandler<DescribeUserScramCredentialsRequest, Response>
{
    public ValueTask<Response> HandleAsync(DescribeUserScramCredentialsRequest request, KafkaCall call)
    {
        IReadOnlyDictionary<string, User> users = new CheckedRules(call.Caller).ListUsers();
        IEnumerable<string> names = request.Users is { Length: > 0 } asked ? asked.Select(u => u.Name) : users.Keys.Order(StringComparer.Ordinal);
        return ValueTask.FromResult(new Response
        {
            Results = [.. names.CountBy(name => name).Select(name =>
                name.Value > 1 ? Failed(name.Key, KafkaErrorCode.DuplicateResource, "The request names the user more than once.")
                : users.TryGetValue(name.Key, out User? user) ? Describe(user)
                : Failed(name.Key, KafkaErrorCode.ResourceNotFound, "There is no such user."))],
        });
    }

    public Response Refuse(DescribeUserScramCredentialsRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message, Results = [.. (request.Users ?? []).Select(_ => Failed("", error, message))] };

    private static Response.Result Failed(string user, KafkaErrorCode error, string message) =>
        new() { User = user, ErrorCode = error, ErrorMessage = message };

    private static Response.Result Describe(User user) => new()
    {
        User = user.Name,
        CredentialInfos = [.. user.Credentials.Select(c => new Response.Credential { Mechanism = (sbyte)c.Mechanism, Iterations = c.Iterations })],
    };
}
