using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Server;

public sealed class BrokerErrorMappingTests
{
    public static TheoryData<BrokerErrorCode> Codes => [.. Enum.GetValues<BrokerErrorCode>()];

    [Theory]
    [MemberData(nameof(Codes))]
    public void Every_code_has_a_status_and_the_protocols_number(BrokerErrorCode code)
    {
        ErrorDetail detail = BrokerErrors.Detail(code, "why");

        detail.Code.ToString().ShouldBe(code.ToString());
        ((int)detail.Code).ShouldBe((int)code);
        detail.Retriable.ShouldBe(code != BrokerErrorCode.None && code.IsRetriable());
        (detail.GrpcStatus == (int)StatusCode.OK).ShouldBe(code == BrokerErrorCode.None);
    }

    [Fact]
    public void The_protocol_has_no_code_that_the_broker_lacks() =>
        Enum.GetValues<ErrorCode>().Select(c => (int)c).ShouldBe(Enum.GetValues<BrokerErrorCode>().Select(c => (int)c));

    [Theory]
    [InlineData(BrokerErrorCode.UnknownTopic, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.UnknownPartition, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.NotLeader, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.Fenced, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.OutOfOrderSequence, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.ShuttingDown, StatusCode.Unavailable)]
    [InlineData(BrokerErrorCode.Overloaded, StatusCode.Unavailable)]
    [InlineData(BrokerErrorCode.CorruptBatch, StatusCode.InvalidArgument)]
    [InlineData(BrokerErrorCode.InvalidRequest, StatusCode.InvalidArgument)]
    [InlineData(BrokerErrorCode.NoSpace, StatusCode.ResourceExhausted)]
    [InlineData(BrokerErrorCode.StorageFailed, StatusCode.Internal)]
    [InlineData(BrokerErrorCode.OffsetOutOfRange, StatusCode.OutOfRange)]
    [InlineData(BrokerErrorCode.TopicAlreadyExists, StatusCode.AlreadyExists)]
    [InlineData(BrokerErrorCode.TopicReadOnly, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.UnknownMirror, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.KeyMoved, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.SubjectNotAuthorized, StatusCode.PermissionDenied)]
    [InlineData(BrokerErrorCode.SchemaNotFound, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.InvalidSchema, StatusCode.InvalidArgument)]
    [InlineData(BrokerErrorCode.IncompatibleSchema, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.SchemaChangeRefused, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.UnknownQueue, StatusCode.NotFound)]
    [InlineData(BrokerErrorCode.InvalidRecordState, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.UpgradeNeeded, StatusCode.FailedPrecondition)]
    [InlineData(BrokerErrorCode.LinkFailed, StatusCode.Unavailable)]
    public void Status_is_what_the_protocol_promises(BrokerErrorCode code, StatusCode status) => BrokerErrors.StatusOf(code).ShouldBe(status);

    [Fact]
    public async Task Detail_distinguishes_an_unknown_topic_from_another_leader()
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        RpcException unknown = BrokerErrors.Map(engine.Broker, new BrokerException(BrokerErrorCode.UnknownTopic, "no topic"));
        RpcException elsewhere = BrokerErrors.Map(engine.Broker, new BrokerException(BrokerErrorCode.NotLeader, "led elsewhere"));

        elsewhere.StatusCode.ShouldBe(unknown.StatusCode);
        unknown.Detail()!.Code.ShouldBe(ErrorCode.UnknownTopic);
        elsewhere.Detail()!.Code.ShouldBe(ErrorCode.NotLeader);
        elsewhere.Detail()!.Retriable.ShouldBeTrue();
    }

    [Fact]
    public void A_code_that_is_none_is_a_fault_and_not_a_guess() =>
        Should.Throw<ArgumentOutOfRangeException>(() => BrokerErrors.StatusOf((BrokerErrorCode)999));

    [Fact]
    public async Task Texts_that_quote_long_input_are_cut_without_splitting_a_character()
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        string emojis = string.Concat(Enumerable.Repeat("\U0001F600", 5000));

        ErrorDetail detail = BrokerErrors.Detail(engine.Broker, BrokerErrorCode.InvalidTopic, "x" + emojis, emojis, 0);

        detail.Message.ShouldBe("x" + emojis[..498] + "…");
        detail.ToByteArray().Length.ShouldBeLessThan(3000);
    }
}
