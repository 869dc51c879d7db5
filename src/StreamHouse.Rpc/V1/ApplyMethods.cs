using Grpc.Core;

namespace StreamHouse.Rpc.V1;

public static partial class ApplyService
{
    internal static Method<ApplyFileRequest, ApplyFileResponse> ApplyFile => __Method_ApplyFile;

    internal static Method<ExportFileRequest, ExportFileResponse> ExportFile => __Method_ExportFile;
}
