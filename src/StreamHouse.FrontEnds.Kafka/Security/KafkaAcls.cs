using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Security;

/// <summary>Reads the ACLs and filters of requests.</summary>
internal static class KafkaAcls
{
    /// <summary>Refuses a request if the server has no logins, or the client lacks a right.</summary>
    /// <exception cref="PartRefusedException">The server has no logins.</exception>
    /// <exception cref="BrokerException">The client lacks the right.</exception>
    public static CheckedRules Open(in KafkaCall call, Right right)
    {
        if (!call.Caller.Access.HasLogins)
        {
            throw new PartRefusedException(KafkaErrorCode.SecurityDisabled, CheckedRules.NoLogins);
        }
        call.Caller.Demand(right);
        return new CheckedRules(call.Caller);
    }

    /// <exception cref="FrameException">A number is 0, which stands for "unknown". Kafka closes the connection then.</exception>
    public static AclFilter Filter(sbyte type, string? name, sbyte pattern, string? principal, string? host, sbyte operation, sbyte permission) =>
        type == 0 || pattern == 0 || operation == 0 || permission == 0
            ? throw new FrameException("An ACL has an unknown type, pattern, operation or permission.")
            : new((ResourceType)type, name, (PatternType)pattern, principal, host, (AclOperation)operation, (AclPermission)permission);
}
